#include "node/server/etcd/settings.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/base/written_address.h"
#include "node/net/tls/policy.h"

namespace aspen::etcd {

namespace {

using Refusal = std::optional<std::string>;

constexpr std::uint64_t etcd_quota_bytes = std::uint64_t{2} << 30U;

struct Url {
  std::string scheme;
  std::string place;  // host:port, or the path of a unix socket

  [[nodiscard]] bool tls() const { return scheme.ends_with('s'); }
  [[nodiscard]] bool unix_socket() const { return scheme.starts_with("unix"); }
};
using Urls = std::vector<Url>;

Refusal read_urls(const Flags& flags, const char* name, Urls& into) {
  for (const std::string& text : config::split_list(flags[name])) {
    const std::size_t end = text.find("://");
    Url url{text.substr(0, end), end == std::string::npos ? "" : text.substr(end + 3)};
    const bool known = url.scheme == "http" || url.scheme == "https" || url.scheme == "unix" ||
                       url.scheme == "unixs";
    if (!known || url.place.empty()) {
      return flags.refuse(name,
                          "expected http, https, unix or unixs URLs, such as http://HOST:PORT");
    }
    if (!url.unix_socket()) {
      const Result<WrittenAddress> address = parse_written_address(text);
      if (!address) return flags.refuse(name, address.error().what);
      url.place = address->text();
    }
    const auto same = std::ranges::find(into, url.place, &Url::place);
    if (same == into.end()) {
      into.push_back(std::move(url));
    } else if (same->scheme != url.scheme) {
      return flags.refuse(name, "one port cannot serve both TLS and plaintext: use two ports");
    }
  }
  return std::nullopt;
}

bool any_tls(const Urls& urls) {
  return std::ranges::any_of(urls, &Url::tls);
}

std::vector<std::string> hosts_of(const Urls& urls) {
  std::vector<std::string> hosts;
  for (const Url& url : urls) {
    const Result<WrittenAddress> address = parse_written_address(url.place);
    if (address && !address->everywhere()) hosts.push_back(address->host);
  }
  return hosts;
}

class Translation {
 public:
  explicit Translation(const Flags& flags) : flags_(flags) { out_.notes = flags.notes; }

  tl::expected<EtcdSettings, std::string> run(const std::vector<std::string>& environment) {
    offer_basics();
    for (const auto step : {&Translation::read_addresses, &Translation::offer_client_tls,
                            &Translation::offer_peer_tls, &Translation::offer_cluster,
                            &Translation::offer_compaction, &Translation::offer_log}) {
      if (Refusal wrong = (this->*step)()) return tl::unexpected(*wrong);
    }
    for (std::string& warning : config::read_environment(environment, settings_)) {
      out_.notes.push_back(std::move(warning));
    }
    auto checked = config::config_of(settings_);
    if (!checked) return tl::unexpected(checked.error());
    out_.node = std::move(*checked);
    set_the_rest();
    if (Refusal wrong = set_tls_policies()) return tl::unexpected(*wrong);
    if (Refusal wrong = set_tokens()) return tl::unexpected(*wrong);
    return std::move(out_);
  }

 private:
  // Errors then name the etcd flag.
  void offer(const char* key, const char* flag, std::string value) {
    settings_.offer(key, {std::move(value), flags_.setting(flag).source});
  }
  void offer(const char* key, const char* flag) { offer(key, flag, flags_[flag]); }

  void offer_basics() {
    offer("name", "name");
    const std::string data_dir = flags_["data-dir"];
    offer("data-dir", "data-dir", data_dir.empty() ? flags_["name"] + ".etcd" : data_dir);
    offer("election-timeout", "election-timeout", flags_["election-timeout"] + "ms");
    offer("heartbeat-interval", "heartbeat-interval", flags_["heartbeat-interval"] + "ms");
    for (const char* same : {"max-request-bytes", "max-txn-ops", "auth-token-ttl", "bcrypt-cost"}) {
      offer(same, same);
    }
    const std::string progress = flags_["watch-progress-notify-interval"];
    if (progress.find_first_of("123456789") != std::string::npos) {
      offer("watch-progress-interval", "watch-progress-notify-interval");
    }
  }

  Refusal read_addresses() {
    for (const auto& [name, into] : {std::pair("listen-client-urls", &client_),
                                     {"listen-client-http-urls", &client_},
                                     {"listen-peer-urls", &peer_},
                                     {"listen-metrics-urls", &metrics_},
                                     {"advertise-client-urls", &advertised_client_},
                                     {"initial-advertise-peer-urls", &advertised_peer_}}) {
      if (Refusal wrong = read_urls(flags_, name, *into)) return wrong;
      if (into->empty() && into != &metrics_) return flags_.refuse(name, "expected a URL");
      if (into != &peer_ && into != &advertised_peer_) continue;
      const auto unlike = [this](const Url& url) {
        return url.unix_socket() || url.tls() != peer_.front().tls();
      };
      if (flags_.given.contains(name) && std::ranges::any_of(*into, unlike)) {
        return flags_.refuse(name, "peer URLs must be all http or all https");
      }
    }
    return std::nullopt;
  }

  // Gives the certificate file.
  std::string offer_self_signed(const std::string& use, const Urls& urls) {
    const std::string folder = settings_["data-dir"] + "/aspen/self-signed/";
    const SelfSigned files{folder + use + ".crt", folder + use + ".key", hosts_of(urls)};
    settings_.offer(use + "-tls-cert", {files.cert_file, "auto-tls"});
    settings_.offer(use + "-tls-key", {files.key_file, "auto-tls"});
    out_.self_signed.push_back(files);
    return files.cert_file;
  }

  Refusal offer_client_tls() {
    const bool has_files = !flags_["cert-file"].empty() || !flags_["key-file"].empty();
    const bool wants_ca = flags_.on("client-cert-auth") || !flags_["client-crl-file"].empty() ||
                          !flags_["client-cert-allowed-hostname"].empty();
    if (!any_tls(client_) && !any_tls(metrics_)) {
      if (has_files || wants_ca) {
        out_.notes.emplace_back(
            "no client URL is https, so clients connect without TLS and without certificates");
      }
      return std::nullopt;
    }
    if (wants_ca && flags_["trusted-ca-file"].empty()) {
      return "--client-cert-auth, --client-crl-file and --client-cert-allowed-hostname need "
             "--trusted-ca-file";
    }
    if (!has_files && flags_.on("auto-tls")) {
      offer_self_signed("client", client_);
    } else if (flags_["cert-file"].empty() || flags_["key-file"].empty()) {
      return "an https client URL needs --cert-file and --key-file, or --auto-tls";
    }
    offer("client-tls-cert", "cert-file");
    offer("client-tls-key", "key-file");
    offer("client-tls-ca", "trusted-ca-file");
    offer("client-tls-crl", "client-crl-file");
    return std::nullopt;
  }

  Refusal offer_peer_tls() {
    const bool has_files = !flags_["peer-cert-file"].empty() || !flags_["peer-key-file"].empty();
    const bool checks = flags_.on("peer-client-cert-auth") || !flags_["peer-crl-file"].empty() ||
                        !flags_["peer-cert-allowed-cn"].empty() ||
                        !flags_["peer-cert-allowed-hostname"].empty();
    if (!any_tls(peer_)) {
      if (has_files || checks) {
        out_.notes.emplace_back(
            "no peer URL is https, so peers connect without TLS and without certificates");
      }
      return std::nullopt;
    }
    if (!has_files && flags_.on("peer-auto-tls")) {
      if (checks) return "--peer-auto-tls cannot check peer certificates: use --peer-cert-file";
      unverified_peers_ = true;
      offer("peer-tls-ca", "peer-auto-tls", offer_self_signed("peer", peer_));
      return std::nullopt;
    }
    for (const auto& [key, flag] : {std::pair("peer-tls-cert", "peer-cert-file"),
                                    {"peer-tls-key", "peer-key-file"},
                                    {"peer-tls-ca", "peer-trusted-ca-file"}}) {
      if (flags_[flag].empty()) {
        return "an https peer URL needs --peer-cert-file, --peer-key-file and "
               "--peer-trusted-ca-file, or --peer-auto-tls";
      }
      offer(key, flag);
    }
    offer("peer-tls-crl", "peer-crl-file");
    for (const auto& [own, flag] : {std::pair("peer-cert-file", "peer-client-cert-file"),
                                    {"peer-key-file", "peer-client-key-file"}}) {
      if (flags_[flag].empty() || flags_[flag] == flags_[own]) continue;
      return flags_.refuse(flag, "a member has one peer certificate, for server and client use");
    }
    return std::nullopt;
  }

  Refusal offer_cluster() {
    const std::string own = advertised_peer_.front().place;
    offer("advertise-peer", "initial-advertise-peer-urls", own);
    offer("initial-cluster-state", "initial-cluster-state");
    offer("initial-cluster-token", "initial-cluster-token");
    const std::string list = flags_["initial-cluster"];
    implied_ = list.empty() || list == "default=http://localhost:2380";
    offer("initial-cluster", "initial-cluster", implied_ ? flags_["name"] + "=" + own : list);
    // The member list has addresses, and one scheme for all of them.
    const bool tls = any_tls(client_);
    for (const Url& url : advertised_client_) {
      const bool fits = valid_address(url.place) && url.tls() == tls;
      if (fits && published_.size() < limits::member_addresses_max) {
        published_.push_back(url.place);
      } else {
        out_.notes.push_back("the member list does not show " + url.scheme + "://" + url.place);
      }
    }
    if (published_.empty()) {
      const std::string& first = advertised_client_.front().place;
      published_.push_back(valid_address(first) ? first : "localhost:2379");
    }
    offer("advertise-client", "advertise-client-urls", published_.front());
    return std::nullopt;
  }

  Refusal offer_compaction() {
    const std::string mode = flags_["auto-compaction-mode"];
    if (!mode.empty() && mode != "periodic" && mode != "revision") {
      return flags_.refuse("auto-compaction-mode", "expected periodic or revision");
    }
    std::string retention = flags_["auto-compaction-retention"];
    const bool bare = retention.find_first_not_of("0123456789") == std::string::npos;
    const bool zero = retention.find_first_not_of("0smh") == std::string::npos;
    if (zero) return std::nullopt;
    if (mode == "revision" && !bare) {
      return flags_.refuse("auto-compaction-retention", "expected a number of revisions");
    }
    if (mode != "revision" && bare) retention += "h";
    offer("auto-compaction", "auto-compaction-retention", retention);
    return std::nullopt;
  }

  Refusal offer_log() {
    std::string level = flags_.on("debug") ? "debug" : flags_["log-level"];
    if (level == "panic" || level == "dpanic" || level == "fatal") level = "error";
    offer("log-level", "log-level", level);
    const std::string format = flags_["log-format"];
    if (!format.empty() && format != "json" && format != "console") {
      return flags_.refuse("log-format", "expected json or console");
    }
    offer("log-format", "log-format", format == "console" ? "text" : "json");
    const std::vector<std::string> outputs = config::split_list(flags_["log-outputs"]);
    if (outputs.empty()) return std::nullopt;
    if (outputs.size() > 1) out_.notes.push_back("logging only to " + outputs.front());
    const std::string& first = outputs.front();
    if (first != "default" && first != "stderr" && first != "systemd/journal") {
      out_.log_output = first;
    }
    return std::nullopt;
  }

  void set_the_rest() {
    config::NodeConfig& node = out_.node;
    config::Listeners& listeners = node.listeners.emplace();
    for (const Url& url : client_) listeners.client.push_back(url.scheme + "://" + url.place);
    for (const Url& url : metrics_) listeners.http.push_back(url.scheme + "://" + url.place);
    for (const Url& url : peer_) listeners.peer.push_back(url.place);
    node.advertise_more_clients.assign(published_.begin() + 1, published_.end());
    node.initial_cluster.implied = implied_;
    // kubeadm copies the data directory file by file, and fails at a socket.
    if (!node.control_dir) node.control_dir = "";
    const std::int64_t quota = flags_.number("quota-backend-bytes");
    node.quota_bytes = quota == 0 ? etcd_quota_bytes : static_cast<std::uint64_t>(quota);
    if (quota < 0) node.quota_bytes = 0;
    node.auth.certificate_logins = flags_.on("client-cert-auth");
    node.etcd_snapshots = true;
    node.may_rename = true;
    out_.wal_dir = flags_["wal-dir"];
    out_.force_new_cluster = flags_.on("force-new-cluster");
  }

  Refusal set_tls_policies() {
    TlsPolicy& client = out_.node.client_tls.policy;
    TlsPolicy& peer = out_.node.peer_tls.policy;
    for (const char* flag : {"tls-min-version", "tls-max-version"}) {
      const std::string value = flags_[flag];
      if (value.empty() || value == "TLS1.2" || value == "TLS1.3") continue;
      return flags_.refuse(flag, "expected TLS1.2 or TLS1.3");
    }
    client.allows_tls12 = flags_["tls-min-version"] != "TLS1.3";
    client.allows_tls13 = flags_["tls-max-version"] != "TLS1.2";
    if (!client.allows_tls12 && !client.allows_tls13) {
      return flags_.refuse("tls-max-version", "it is below --tls-min-version");
    }
    const std::vector<std::string> suites = config::split_list(flags_["cipher-suites"]);
    if (!suites.empty()) {
      const Result<std::string> list = net::tls::openssl_cipher_list(suites);
      if (!list) return flags_.refuse("cipher-suites", list.error().what);
      client.cipher_list = *list;
    }
    client.allowed_hostnames = config::split_list(flags_["client-cert-allowed-hostname"]);
    peer.allowed_hostnames = config::split_list(flags_["peer-cert-allowed-hostname"]);
    peer.allowed_common_names = config::split_list(flags_["peer-cert-allowed-cn"]);
    peer.unverified = unverified_peers_;
    const std::int64_t years = flags_.number("self-signed-cert-validity");
    if (years < 1 || years > 1000) {
      return flags_.refuse("self-signed-cert-validity", "expected years from 1 to 1000");
    }
    out_.self_signed_years = static_cast<int>(years);
    return std::nullopt;
  }

  Refusal set_tokens() {
    const std::string tokens = flags_["auth-token"];
    const std::string kind = tokens.substr(0, tokens.find(','));
    if (kind != "simple" && kind != "jwt") {
      return flags_.refuse("auth-token", "expected simple, or jwt with its options");
    }
    if (kind == "jwt") out_.node.auth.etcd_jwt = tokens;
    return std::nullopt;
  }

  const Flags& flags_;
  config::Settings settings_;
  EtcdSettings out_;
  Urls client_;
  Urls peer_;
  Urls metrics_;
  Urls advertised_client_;
  Urls advertised_peer_;
  std::vector<std::string> published_;  // client addresses
  bool implied_ = false;
  bool unverified_peers_ = false;
};

}  // namespace

tl::expected<EtcdSettings, std::string> settings_of(const Flags& flags,
                                                    const std::vector<std::string>& environment) {
  return Translation(flags).run(environment);
}

}  // namespace aspen::etcd
