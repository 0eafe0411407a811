#include "node/backup/s3/credentials.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <pugixml.hpp>

#include "node/backup/s3/exchange.h"
#include "node/backup/s3/place.h"
#include "node/base/timestamp.h"
#include "node/platform/json/json_text.h"

namespace aspen::backup::s3 {
namespace {

using Loaded = tl::expected<Credentials, std::string>;

constexpr std::chrono::seconds renewal_margin = std::chrono::minutes(5);
constexpr std::chrono::seconds renewal_retry_pause{10};
constexpr long fetch_limit_s = 10;

// A line break would end the HTTP header that carries the value.
bool fits_header(std::string_view value) {
  return std::ranges::none_of(value, [](char c) { return static_cast<unsigned char>(c) < ' '; });
}

Loaded validated(Credentials credentials) {
  if (credentials.key_id.empty() || credentials.secret.empty()) {
    return tl::unexpected<std::string>("the access key id or the secret access key is missing");
  }
  if (!fits_header(credentials.key_id) || !fits_header(credentials.session_token)) {
    return tl::unexpected<std::string>(
        "the access key id or the session token contains a line break or control character");
  }
  return credentials;
}

Loaded temporary(Credentials credentials, const std::string& expiration) {
  if (const auto expires = parse_time(expiration)) {
    credentials.expires = std::chrono::sys_seconds(std::chrono::seconds(*expires));
  } else if (!expiration.empty()) {
    return tl::unexpected<std::string>("Expiration is not an RFC 3339 time");
  }
  return validated(std::move(credentials));
}

Loaded from(const std::string& source, Loaded loaded) {
  if (loaded) return loaded;
  return tl::unexpected("no credentials from " + source + ": " + loaded.error());
}

Answer fetch(Access access, const Request& request) {
  access.credentials.reset();
  access.attempt_limit_s = fetch_limit_s;
  return Exchange(std::move(access)).send(request);
}

Loaded load(const Credentials& fixed, const Access&) {
  return from("the environment", validated(fixed));
}

Loaded load(const ProfileName& name, const Access&) {
  return from("profile " + name.name, load_profile(name).and_then([](const Section& profile) {
    return validated({setting(profile, "aws_access_key_id"),
                      setting(profile, "aws_secret_access_key"),
                      setting(profile, "aws_session_token")});
  }));
}

// The kubelet rotates token files, so each renewal reads the file again.
Loaded load(const WebIdentity& identity, const Access& access) {
  const std::string source = "STS at " + identity.sts_url + " for " + identity.role_arn;
  const auto token = read_token(identity.token_file);
  if (!token) return from(source, tl::unexpected(token.error()));
  const std::string form =
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" +
      percent_encoded(identity.role_arn, Slashes::encoded) +
      "&RoleSessionName=" + percent_encoded(identity.session_name, Slashes::encoded) +
      "&WebIdentityToken=" + percent_encoded(*token, Slashes::encoded);
  Request request{"POST", identity.sts_url + "/"};
  request.headers.emplace_back("Content-Type: application/x-www-form-urlencoded");
  request.body = form;
  const Answer answer = fetch(access, request);
  if (!answer.trouble.empty()) return from(source, tl::unexpected(answer.trouble));
  return from(source, parse_sts_response(answer.body));
}

Loaded load(const ContainerEndpoint& endpoint, const Access& access) {
  const std::string source = "the container endpoint " + endpoint.url;
  tl::expected<std::string, std::string> token = endpoint.token;
  if (!endpoint.token_file.empty()) token = read_token(endpoint.token_file);
  if (!token) return from(source, tl::unexpected(token.error()));
  if (!fits_header(*token)) {
    return from(source,
                tl::unexpected<std::string>("the authorization token contains a line break"));
  }
  Request request{"GET", endpoint.url};
  request.direct = endpoint.url.starts_with("http://");  // a proxy would read the credentials
  if (!token->empty()) request.headers.push_back("Authorization: " + *token);
  const Answer answer = fetch(access, request);
  if (!answer.trouble.empty()) return from(source, tl::unexpected(answer.trouble));
  return from(source, parse_container_response(answer.body));
}

}  // namespace

Loaded parse_sts_response(std::string_view xml) {
  pugi::xml_document document;
  const bool parsed =
      document.load_buffer(xml.data(), xml.size(), pugi::parse_default | pugi::parse_trim_pcdata);
  const pugi::xml_node found = document.child("AssumeRoleWithWebIdentityResponse")
                                   .child("AssumeRoleWithWebIdentityResult")
                                   .child("Credentials");
  if (!parsed || !found)
    return tl::unexpected<std::string>("the response has no Credentials element");
  return temporary({found.child_value("AccessKeyId"), found.child_value("SecretAccessKey"),
                    found.child_value("SessionToken")},
                   found.child_value("Expiration"));
}

Loaded parse_container_response(std::string_view json) {
  const nlohmann::json object = platform::parse_json(json);
  if (!object.is_object()) return tl::unexpected<std::string>("the response is not a JSON object");
  const auto text = [&object](const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  return temporary({text("AccessKeyId"), text("SecretAccessKey"), text("Token")},
                   text("Expiration"));
}

Loaded CredentialProvider::get(const Access& access) {
  const auto now = [] {
    return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  };
  const std::lock_guard lock(mutex_);
  if (current_ && now() < renew_at_) return *current_;
  Loaded loaded = std::visit([&access](const auto& each) { return load(each, access); }, source_);
  const auto time = now();
  if (loaded) {
    current_ = *loaded;
    const auto expires = loaded->expires.value_or(time);
    renew_at_ = expires - std::min(renewal_margin, (expires - time + std::chrono::seconds(1)) / 2);
    return loaded;
  }
  if (!current_ || (current_->expires && *current_->expires <= time)) return loaded;
  renew_at_ = std::min(time + renewal_retry_pause, current_->expires.value_or(time));
  return *current_;
}

void CredentialProvider::invalidate() {
  const std::lock_guard lock(mutex_);
  current_.reset();
}

}  // namespace aspen::backup::s3
