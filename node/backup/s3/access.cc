#include "node/backup/s3/access.h"

#include <algorithm>
#include <array>
#include <utility>

#include "node/backup/s3/credentials.h"
#include "node/backup/s3/profile.h"
#include "node/base/text.h"
#include "node/base/written_address.h"

namespace aspen::backup::s3 {
namespace {

template <class T>
using OrMessage = tl::expected<T, std::string>;

constexpr int attempts_limit = 100;

// The domain of the region's AWS partition.
std::string domain_of(std::string_view region) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 6> partitions{{
      {"cn-", "amazonaws.com.cn"},
      {"eusc-", "amazonaws.eu"},
      {"us-iso-", "c2s.ic.gov"},
      {"us-isob-", "sc2s.sgov.gov"},
      {"us-isof-", "csp.hci.ic.gov"},
      {"eu-isoe-", "cloud.adc-e.uk"},
  }};
  for (const auto& [prefix, domain] : partitions) {
    if (region.starts_with(prefix)) return std::string(domain);
  }
  return "amazonaws.com";
}

bool has_scheme(std::string_view url) {
  return url.starts_with("http://") || url.starts_with("https://");
}

// The host of a URL, without port and brackets. Empty unless the authority is plain HOST[:PORT].
std::string plain_host(std::string_view url) {
  if (!has_scheme(url)) return {};
  url.remove_prefix(url.find("://") + 3);
  std::string_view host = url.substr(0, url.find_first_of("/?#"));
  const std::size_t colon = host.find_last_not_of("0123456789");
  if (colon != std::string_view::npos && host[colon] == ':') host = host.substr(0, colon);
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  if (bracketed) host = host.substr(1, host.size() - 2);
  const bool plain = std::ranges::all_of(host, [bracketed](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_' || (bracketed && c == ':');
  });
  return plain ? std::string(host) : std::string();
}

struct Setting {
  std::string name;  // for messages
  std::string value;
};

// The environment and the profile; the environment wins.
struct Settings {
  using Names = std::initializer_list<const char*>;

  [[nodiscard]] Setting first_of(Names variables, Names keys) const {
    for (const char* const name : variables) {
      if (std::string value = variable(name); !value.empty()) return {name, std::move(value)};
    }
    for (const char* const key : keys) {
      std::string value = setting(profile, key);
      if (!value.empty()) return {"profile " + files.name + ": " + key, std::move(value)};
    }
    return {};
  }

  const Environment& variable;
  ProfileName files{};
  Section profile{};
};

OrMessage<Settings> load_settings(const Environment& variable) {
  Settings settings{variable};
  const std::string home = variable("HOME");
  const auto path = [&](const char* name, const char* fallback) {
    std::string value = variable(name);
    if (value.empty()) value = fallback;
    if (!value.starts_with("~/")) return value;
    return home.empty() ? std::string() : home + value.substr(1);
  };
  const Setting named = settings.first_of({"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}, {});
  settings.files = {named.value.empty() ? "default" : named.value,
                    path("AWS_CONFIG_FILE", "~/.aws/config"),
                    path("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials")};
  // A key in the environment often belongs to another store than ~/.aws describes. The default
  // profile must not change that key's region or endpoint.
  const bool has_key = !variable("AWS_ACCESS_KEY_ID").empty();
  if (has_key && named.value.empty() && variable("AWS_CONFIG_FILE").empty()) return settings;
  auto profile = load_profile(settings.files);
  if (!profile) return tl::unexpected(profile.error());
  if (profile->empty() && !has_key && settings.files.name != "default") {
    return tl::unexpected(named.name + ": the profile " + named.value + " is in neither " +
                          settings.files.config_file + " nor " + settings.files.credentials_file);
  }
  settings.profile = *std::move(profile);
  return settings;
}

OrMessage<std::string> endpoint_of(Setting url) {
  while (url.value.ends_with('/')) url.value.pop_back();
  if (url.name.empty() || has_scheme(url.value)) return std::move(url.value);
  return tl::unexpected(url.name + ": expected http://HOST:PORT or https://HOST:PORT, not " +
                        url.value);
}

OrMessage<Addressing> addressing_of(const Setting& style) {
  if (style.value.empty() || style.value == "auto") return Addressing::automatic;
  if (style.value == "path") return Addressing::path;
  if (style.value == "virtual") return Addressing::virtual_hosted;
  return tl::unexpected(style.name + ": expected auto, path or virtual, not " + style.value);
}

OrMessage<int> attempts_of(const Setting& attempts) {
  if (attempts.value.empty()) return Access().attempts_max;
  const int number = parse_number<int>(attempts.value).value_or(0);
  if (number >= 1) return std::min(number, attempts_limit);
  return tl::unexpected(attempts.name + ": expected a number from 1 up, not " + attempts.value);
}

OrMessage<CredentialSource> web_identity_source(const Settings& settings, const std::string& region,
                                                std::string token_file, std::string role) {
  auto sts = endpoint_of(settings.first_of({"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"},
                                           {"services.sts.endpoint_url", "endpoint_url"}));
  if (!sts) return tl::unexpected(sts.error());
  if (sts->empty()) *sts = "https://sts." + region + "." + domain_of(region);
  std::string session = settings.first_of({"AWS_ROLE_SESSION_NAME"}, {"role_session_name"}).value;
  if (session.empty()) session = "aspenctl";
  return WebIdentity{*std::move(sts), std::move(token_file), std::move(role), std::move(session)};
}

OrMessage<CredentialSource> container_source(const Environment& variable, Setting url) {
  if (url.name.ends_with("RELATIVE_URI")) {
    if (!url.value.starts_with('/')) return tl::unexpected(url.name + ": expected /PATH");
    url.value.insert(0, "http://169.254.170.2");
  }
  if (!is_allowed_container_url(url.value)) {
    return tl::unexpected(url.name +
                          ": expected https://HOST, or http:// with a loopback address, "
                          "169.254.170.2, 169.254.170.23 or [fd00:ec2::23], not " +
                          url.value);
  }
  return ContainerEndpoint{std::move(url.value), variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                           variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")};
}

// The order is that of the AWS SDKs. A source that is configured but unusable is an error: the next
// source would be another identity.
OrMessage<CredentialSource> source_of(const Settings& settings, const std::string& region) {
  const Environment& variable = settings.variable;
  Credentials key{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                  variable("AWS_SESSION_TOKEN")};
  if (key.key_id.empty() != key.secret.empty()) {
    return tl::unexpected<std::string>(
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
  }
  if (!key.key_id.empty()) return key;
  const Setting token =
      settings.first_of({"AWS_WEB_IDENTITY_TOKEN_FILE"}, {"web_identity_token_file"});
  if (!token.value.empty()) {
    std::string role = settings.first_of({"AWS_ROLE_ARN"}, {"role_arn"}).value;
    if (role.empty()) return tl::unexpected(token.name + " needs AWS_ROLE_ARN or role_arn");
    return web_identity_source(settings, region, token.value, std::move(role));
  }
  Setting other = settings.first_of({}, {"role_arn", "sso_session", "sso_start_url"});
  if (other.name.empty()) {
    const Setting part = settings.first_of({}, {"aws_access_key_id", "aws_secret_access_key"});
    if (!part.name.empty()) return settings.files;
    other = settings.first_of({}, {"credential_process"});
  }
  if (!other.name.empty()) {
    return tl::unexpected(other.name +
                          " is not supported: use an access key or web_identity_token_file, or "
                          "run `aws configure export-credentials --format env`");
  }
  Setting url = settings.first_of(
      {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"}, {});
  if (!url.value.empty()) return container_source(variable, std::move(url));
  return tl::unexpected<std::string>(
      "no credentials for s3://: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set, or a "
      "profile (AWS_PROFILE), AWS_WEB_IDENTITY_TOKEN_FILE or AWS_CONTAINER_CREDENTIALS_FULL_URI; "
      "the instance metadata service is not used");
}

}  // namespace

tl::expected<Access, std::string> access_of(const Environment& variable) {
  const auto settings = load_settings(variable);
  if (!settings) return tl::unexpected(settings.error());
  auto endpoint = endpoint_of(
      settings->first_of({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
                         {"services.s3.endpoint_url", "s3.endpoint_url", "endpoint_url"}));
  if (!endpoint) return tl::unexpected(endpoint.error());
  const auto addressing =
      addressing_of(settings->first_of({"AWS_S3_ADDRESSING_STYLE"}, {"s3.addressing_style"}));
  if (!addressing) return tl::unexpected(addressing.error());
  const auto attempts = attempts_of(settings->first_of({"AWS_MAX_ATTEMPTS"}, {"max_attempts"}));
  if (!attempts) return tl::unexpected(attempts.error());
  Access access;
  access.endpoint = *std::move(endpoint);
  access.addressing = *addressing;
  access.attempts_max = *attempts;
  access.ca_file = settings->first_of({"AWS_CA_BUNDLE"}, {"ca_bundle"}).value;
  Setting region = settings->first_of({"AWS_REGION", "AWS_DEFAULT_REGION"}, {"region"});
  if (!region.value.empty()) access.region = std::move(region.value);
  auto source = source_of(*settings, access.region);
  if (!source) return tl::unexpected(source.error());
  access.credentials = std::make_shared<CredentialProvider>(*std::move(source));
  return access;
}

std::string url_of_bucket(const Access& access, const std::string& bucket) {
  const bool amazon = access.endpoint.empty();
  std::string url =
      amazon ? "https://s3." + access.region + "." + domain_of(access.region) : access.endpoint;
  const bool wanted = access.addressing == Addressing::virtual_hosted ||
                      (access.addressing == Addressing::automatic && amazon);
  // An IP address has no subdomains, and a wildcard certificate does not cover names with dots.
  const bool possible = canonical_ip_address(plain_host(url)).empty() &&
                        (url.starts_with("http://") || bucket.find('.') == std::string::npos);
  if (!wanted || !possible) return url + "/" + bucket;
  url.insert(url.find("://") + 3, bucket + ".");
  return url;
}

bool is_allowed_container_url(std::string_view url) {
  const std::string host = plain_host(url);
  const std::string address = canonical_ip_address(host);
  if (host.empty() || address == "169.254.169.254" || address == "fd00:ec2::254") return false;
  return url.starts_with("https://") || WrittenAddress{Scheme::none, host, ""}.loopback() ||
         address == "169.254.170.2" || address == "169.254.170.23" || address == "fd00:ec2::23";
}

}  // namespace aspen::backup::s3
