#include "node/server/etcd/settings.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/base/text.h"
#include "node/base/written_address.h"
#include "node/net/tls/policy.h"
#include "node/server/config/etcd_flags.h"
#include "node/server/config/foreign_flags.h"
#include "node/server/etcd/urls.h"

namespace aspen::etcd {

namespace {

using Refusal = std::optional<std::string>;

constexpr std::uint64_t etcd_quota_bytes = std::uint64_t{2} << 30U;

// An empty value is the default.
Refusal read_urls(const Flags& flags, const char* name, Urls& into) {
  const std::string list =
      flags[name].empty() ? std::string(config::find_flag(name)->fallback) : flags[name];
  for (const std::string& text : split_list(list)) {
    Result<Url> url = parse_url(text);
    if (!url) return flags.refuse(name, url.error().what);
    if (std::ranges::count(into, *url) == 0) into.push_back(std::move(*url));
  }
  return std::nullopt;
}

// Where Go looks for the system's CAs.
std::string system_ca_file(const std::vector<std::string>& environment) {
  constexpr std::string_view prefix = "SSL_CERT_FILE=";
  for (const std::string& entry : environment) {
    if (entry.starts_with(prefix) && entry != prefix) return entry.substr(prefix.size());
  }
  constexpr const char* debian = "/etc/ssl/certs/ca-certificates.crt";
  for (const char* path : {debian, "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
                           "/etc/ssl/cert.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return debian;
}

bool is_local_url(const Url& url) {
  return url.unix_socket() || !is_beyond_loopback(url.place);
}

class Translation {
 public:
  explicit Translation(const Flags& flags) : flags_(flags) { out_.notes = flags.notes; }

  tl::expected<EtcdSettings, std::string> run(const std::vector<std::string>& environment) {
    system_ca_ = system_ca_file(environment);
    offer_basics();
    offer_numbers();
    offer_diagnostics();
    for (const auto step :
         {&Translation::read_addresses, &Translation::offer_client_tls,
          &Translation::offer_peer_tls, &Translation::offer_compaction, &Translation::offer_log}) {
      if (Refusal wrong = (this->*step)()) return tl::unexpected(*wrong);
    }
    offer_cluster();
    offer_client_addresses();
    for (std::string& warning : settings_.read_environment(environment)) {
      out_.notes.push_back(std::move(warning));
    }
    if (Refusal wrong = config::mistyped_safeguard(environment)) return tl::unexpected(*wrong);
    const auto is_set = [this](std::string_view flag) { return flags_.is_set(flag); };
    if (Refusal wrong = config::safeguard_ignored_by_etcd(environment, settings_, is_set)) {
      return tl::unexpected(*wrong);
    }
    auto checked = config::config_of(settings_);
    if (!checked) return tl::unexpected(checked.error());
    out_.node = std::move(*checked);
    set_the_rest();
    if (Refusal wrong = set_tls_policies()) return tl::unexpected(*wrong);
    if (Refusal wrong = set_peer_client_tls()) return tl::unexpected(*wrong);
    if (Refusal wrong = set_tokens()) return tl::unexpected(*wrong);
    return std::move(out_);
  }

 private:
  // Errors then name the etcd flag.
  void offer(const char* key, const char* flag, std::string value) {
    settings_.offer(key, {std::move(value), flags_.setting(flag).source});
  }
  void offer(const char* key, const char* flag) { offer(key, flag, flags_[flag]); }

  void note(const char* flag, const std::string& text) {
    out_.notes.push_back(flags_.refuse(flag, text));
  }

  // etcd only logs that these flags have no effect. That is harmless on a port of this machine.
  Refusal refuse_without_effect(std::initializer_list<const char*> flags, const Urls& port,
                                const std::string& why) {
    for (const char* flag : flags) {
      if (!flags_.is_set(flag)) continue;
      if (!std::ranges::all_of(port, is_local_url)) {
        return flags_.refuse(flag, why + ", or remove this setting");
      }
      note(flag, why);
      break;
    }
    return std::nullopt;
  }

  // A negative value stays, to be refused as by etcd.
  std::int64_t clamped(const char* flag, std::int64_t min, std::int64_t max) {
    const std::int64_t given = flags_.number(flag);
    const std::int64_t used = given < 0 ? given : std::clamp(given, min, max);
    if (used != given) note(flag, "out of range; using " + std::to_string(used));
    return used;
  }

  void offer_basics() {
    if (!flags_["wal-dir"].empty()) offer("wal-dir", "wal-dir");
    for (const char* same :
         {"grpc-keepalive-min-time", "grpc-keepalive-interval", "grpc-keepalive-timeout"}) {
      offer(same, same);
    }
    const bool named = valid_name(flags_["name"]);
    if (!named)
      note("name", "not 1 to 255 bytes of UTF-8 without control characters; using default");
    offer("name", "name", named ? flags_["name"] : "default");
    const std::string data_dir = flags_["data-dir"];
    offer("data-dir", "data-dir", data_dir.empty() ? flags_["name"] + ".etcd" : data_dir);
  }

  void offer_numbers() {
    const auto offer_within = [this](const char* flag, std::int64_t min, std::int64_t max,
                                     const char* unit) {
      offer(flag, flag, std::to_string(clamped(flag, min, max)) + unit);
    };
    // Their upper limits are at least etcd's.
    offer_within("election-timeout", 100, INT64_MAX, "ms");
    offer_within("heartbeat-interval", 10, INT64_MAX, "ms");
    offer_within("max-request-bytes", 1, limits::request_bytes_ceiling, "");
    offer_within("max-txn-ops", 1, limits::txn_operations_ceiling, "");
    // For these two, etcd falls back on the default.
    offer_within("auth-token-ttl", flags_.number("auth-token-ttl") == 0 ? 300 : 1, 8760 * 3600,
                 "s");
    const bool cost_fits = flags_.number("bcrypt-cost") >= 4 && flags_.number("bcrypt-cost") <= 31;
    offer_within("bcrypt-cost", cost_fits ? 4 : 10, cost_fits ? 31 : 10, "");
    out_.self_signed_years =
        static_cast<int>(std::max<std::int64_t>(clamped("self-signed-cert-validity", 1, 1000), 1));

    constexpr const char* flag = "watch-progress-notify-interval";
    const Duration given = duration_of(flags_[flag]).value_or(Duration::zero());
    if (given == Duration::zero()) return;
    std::string used = flags_[flag];
    if (given < std::chrono::milliseconds(100)) used = "100ms";
    if (given > std::chrono::hours(24)) used = "24h";
    if (used != flags_[flag]) note(flag, "out of range; using " + used);
    offer("watch-progress-interval", flag, used);
  }

  void offer_diagnostics() {
    // As in etcd, 0 is the default.
    for (const auto& [key, flag] :
         {std::pair("slow-request-threshold", "warning-unary-request-duration"),
          {"slow-apply-threshold", "warning-apply-duration"}}) {
      const Duration given = duration_of(flags_[flag]).value_or(Duration::zero());
      if (given > Duration::zero()) offer(key, flag, std::to_string(given.count()) + "ns");
    }
    if (!flags_.on("enable-distributed-tracing")) return;
    // etcd starts with any address, and only fails to export.
    constexpr const char* address = "distributed-tracing-address";
    const auto collector = parse_written_address(flags_[address]);
    if (!collector)
      return note(address, std::string(collector.error().what) + "; no traces are exported");
    offer("tracing-endpoint", address);
    offer("tracing-service-name", "distributed-tracing-service-name");
    offer("tracing-instance-id", "distributed-tracing-instance-id");
    constexpr const char* rate = "distributed-tracing-sampling-rate";
    offer("tracing-sampling-rate", rate, std::to_string(flags_.number(rate)));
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
    }
    choose_peer_listeners();
    return std::nullopt;
  }

  // A member uses TLS with all peers or with none, and never plaintext where etcd has TLS.
  void choose_peer_listeners() {
    constexpr const char* flag = "listen-peer-urls";
    if (std::erase_if(peer_, [](const Url& url) { return url.unix_socket(); }) > 0) {
      note(flag, "peers cannot connect over unix sockets");
    }
    const bool only_tls = !peer_.empty() && std::ranges::all_of(peer_, &Url::tls);
    const bool advertises = flags_.given.contains("initial-advertise-peer-urls");
    peer_tls_ = only_tls || any_tls(advertises ? advertised_peer_ : peer_);
    if (!peer_tls_ && std::erase_if(peer_, [](const Url& url) { return url.tls(); }) > 0) {
      note(flag, "no https peer URL is advertised, so only the http URLs are served");
    }
    if (peer_tls_ && !only_tls) note(flag, "one peer URL is https, so all use TLS");
  }

  void offer_ca(const char* key, const char* flag) {
    if (!flags_[flag].empty()) return offer(key, flag);
    note(flag, "trusting every CA in " + system_ca_ + ", as etcd does");
    offer(key, flag, system_ca_);
  }

  // Gives the certificate file.
  std::string offer_self_signed(const std::string& use, const Urls& urls) {
    // Scripts read the client pair at etcd's path. etcd's peer certificate lacks clientAuth.
    const std::string folder =
        settings_["data-dir"] + (use == "client" ? "/fixtures/client" : "/fixtures/aspen-peer");
    const SelfSigned files{folder + "/cert.pem", folder + "/key.pem", hosts_of(urls)};
    settings_.offer(use + "-tls-cert", {files.cert_file, "auto-tls"});
    settings_.offer(use + "-tls-key", {files.key_file, "auto-tls"});
    out_.self_signed.push_back(files);
    return files.cert_file;
  }

  Refusal offer_client_tls() {
    const bool has_files = !flags_["cert-file"].empty() || !flags_["key-file"].empty();
    if (!any_tls(client_) && !any_tls(metrics_)) {
      return refuse_without_effect(
          {"client-cert-auth", "trusted-ca-file", "client-crl-file", "client-cert-allowed-hostname",
           "cert-file", "key-file", "auto-tls"},
          client_,
          "clients connect without TLS and certificates: use https in --listen-client-urls");
    }
    if (!has_files && flags_.on("auto-tls")) {
      offer_self_signed("client", client_);
    } else if (flags_["cert-file"].empty() || flags_["key-file"].empty()) {
      return "an https client URL needs --cert-file and --key-file, or --auto-tls";
    }
    offer("client-tls-cert", "cert-file");
    offer("client-tls-key", "key-file");
    if (flags_["trusted-ca-file"].empty() && !(has_files && flags_.on("client-cert-auth"))) {
      offer("client-tls-ca", "trusted-ca-file");
      return refuse_without_effect(
          {"client-cert-auth", "client-crl-file", "client-cert-allowed-hostname"}, client_,
          "without a CA, clients need no certificate: set --trusted-ca-file");
    }
    offer_ca("client-tls-ca", "trusted-ca-file");
    offer("client-tls-crl", "client-crl-file");
    return std::nullopt;
  }

  Refusal offer_peer_tls() {
    const bool has_files = !flags_["peer-cert-file"].empty() || !flags_["peer-key-file"].empty();
    if (!peer_tls_) {
      return refuse_without_effect(
          {"peer-client-cert-auth", "peer-trusted-ca-file", "peer-crl-file", "peer-cert-allowed-cn",
           "peer-cert-allowed-hostname", "peer-cert-file", "peer-key-file", "peer-auto-tls"},
          peer_, "peers connect without TLS and certificates: use https peer URLs");
    }
    if (!has_files && flags_.on("peer-auto-tls")) {
      unverified_peers_ = true;
      offer("peer-tls-ca", "peer-auto-tls", offer_self_signed("peer", peer_));
      return refuse_without_effect(
          {"peer-client-cert-auth", "peer-trusted-ca-file", "peer-crl-file", "peer-cert-allowed-cn",
           "peer-cert-allowed-hostname"},
          peer_, "--peer-auto-tls admits any peer: set --peer-cert-file and --peer-key-file");
    }
    if (flags_["peer-cert-file"].empty() || flags_["peer-key-file"].empty()) {
      return "an https peer URL needs --peer-cert-file and --peer-key-file, or --peer-auto-tls";
    }
    offer("peer-tls-cert", "peer-cert-file");
    offer("peer-tls-key", "peer-key-file");
    offer_ca("peer-tls-ca", "peer-trusted-ca-file");
    offer("peer-tls-crl", "peer-crl-file");
    return std::nullopt;
  }

  // --initial-cluster with host:port for each URL. A member that is alone needs no usable one.
  [[nodiscard]] std::string listed_members(const std::string& self) const {
    std::string list;
    bool alone = true;
    std::vector<std::pair<std::string, std::string>> unusable;
    for (const std::string& item : split_list(flags_["initial-cluster"])) {
      const std::string name = item.substr(0, item.find('=') + 1);
      const Result<Url> url = parse_url(item.substr(name.size()));
      alone = alone && name == flags_["name"] + "=";
      if (url && !dialable(*url)) {
        unusable.emplace_back(name, item);
      } else {
        list.append(",").append(url ? name + url->place : item);
      }
    }
    if (alone && list.empty()) return self;
    for (const auto& [name, item] : unusable) {
      if (list.find("," + name) == std::string::npos) list.append(",").append(item);
    }
    return list;
  }

  static bool dialable(const Url& url) { return !url.unix_socket() && valid_address(url.place); }

  void offer_cluster() {
    constexpr const char* advertise = "initial-advertise-peer-urls";
    const auto first = std::ranges::find_if(advertised_peer_, dialable);
    const std::string own = first == advertised_peer_.end() ? "localhost:2380" : first->place;
    if (first != advertised_peer_.begin() || advertised_peer_.size() > 1) {
      note(advertise, "a member has one peer address, over TCP; using " + own);
    }
    offer("advertise-peer", advertise, own);
    offer("initial-cluster-state", "initial-cluster-state");
    offer("initial-cluster-token", "initial-cluster-token");
    const std::string given = flags_["initial-cluster"];
    implied_ = given.empty() || given == "default=http://localhost:2380";
    const std::string self = settings_["name"] + "=" + own;
    const std::string list = implied_ ? self : listed_members(self);
    // Like etcd, a member that has data needs neither the list nor discovery.
    cluster_error_ = flags_.discovery_error;
    if (const auto members = config::parse_initial_cluster(list); !members) {
      cluster_error_ = flags_.refuse("initial-cluster", members.error().what);
    }
    if (!cluster_error_.empty()) out_.notes.push_back(cluster_error_);
    offer("initial-cluster", "initial-cluster", cluster_error_.empty() ? list : "");
  }

  void offer_client_addresses() {
    // The member list has addresses, and one scheme for all of them.
    const bool tls = any_tls(client_);
    for (const Url& url : advertised_client_) {
      const bool fits = valid_address(url.place) && url.tls() == tls;
      if (fits && published_.size() < limits::member_addresses_max) {
        published_.push_back(url.place);
      } else {
        out_.notes.push_back("the member list does not show " + url.text());
      }
    }
    if (published_.empty()) {
      const std::string& first = advertised_client_.front().place;
      published_.push_back(valid_address(first) ? first : "localhost:2379");
    }
    offer("advertise-client", "advertise-client-urls", published_.front());
  }

  Refusal offer_compaction() {
    const std::string mode = flags_["auto-compaction-mode"];
    if (!mode.empty() && mode != "periodic" && mode != "revision") {
      return flags_.refuse("auto-compaction-mode", "expected periodic or revision");
    }
    constexpr const char* flag = "auto-compaction-retention";
    const std::string text = flags_[flag];
    if (text.find_first_not_of("+-0smh") == std::string::npos) return std::nullopt;
    const bool bare = text.find_first_not_of("+0123456789") == std::string::npos;
    const bool revisions = mode == "revision";
    // etcd holds both kinds of retention in a duration, with a revision for each nanosecond.
    const std::optional<Duration> kept = duration_of(bare ? text + (revisions ? "ns" : "h") : text);
    if (!kept && !bare) return flags_.refuse(flag, "expected a number, or a duration such as 1h");
    const Duration max = revisions ? Duration(INT64_MAX / 4) : std::chrono::hours(10'000);
    if (!kept || *kept == Duration::zero() || *kept > max) {
      note(flag, "out of range; history is not compacted automatically");
    } else if (revisions) {
      const std::string count = std::to_string(kept->count());
      if (!bare)
        note(flag, "the mode is revision, so this keeps " + count + " revisions, as in etcd");
      offer("auto-compaction", flag, count);
    } else if (*kept < std::chrono::seconds(1)) {
      note(flag, "out of range; using 1s");
      offer("auto-compaction", flag, "1s");
    } else {
      offer("auto-compaction", flag, bare ? text + "h" : text);
    }
    return std::nullopt;
  }

  Refusal offer_log() {
    std::string level = flags_.on("debug") ? "debug" : lower_case(flags_["log-level"]);
    if (level.empty()) level = "info";
    if (level == "warning") level = "warn";
    if (level == "panic" || level == "dpanic" || level == "fatal") level = "error";
    offer("log-level", "log-level", level);
    const std::string format = flags_["log-format"];
    if (!format.empty() && format != "json" && format != "console") {
      return flags_.refuse("log-format", "expected json or console");
    }
    offer("log-format", "log-format", format == "console" ? "text" : "json");
    const char* flag = flags_["log-outputs"] == "default" ? "log-output" : "log-outputs";
    const std::vector<std::string> outputs = split_list(flags_[flag]);
    if (outputs.empty()) return std::nullopt;
    if (outputs.size() > 1) out_.notes.push_back("logging only to " + outputs.front());
    const std::string& first = outputs.front();
    if (first != "default" && first != "stderr" && first != "systemd/journal") {
      out_.log_output = first.starts_with("file://") ? first.substr(sizeof("file://") - 1) : first;
    }
    return std::nullopt;
  }

  void set_the_rest() {
    config::NodeConfig& node = out_.node;
    config::Listeners& listeners = node.listeners.emplace();
    for (const Url& url : listeners_of(client_)) listeners.client.push_back(url.text());
    for (const Url& url : metrics_) listeners.http.push_back(url.text());
    for (const Url& url : listeners_of(peer_)) listeners.peer.push_back(url.place);
    node.json_gateway = flags_.on("enable-grpc-gateway");
    node.http_hosts = split_list(flags_["host-whitelist"]);
    if (std::ranges::count(node.http_hosts, "*") > 0) node.http_hosts.clear();
    if (!node.initial_cluster.existing) node.initial_cluster.error = cluster_error_;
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
    const std::vector<std::string> suites = split_list(flags_["cipher-suites"]);
    if (!suites.empty()) {
      const Result<std::string> list = net::tls::openssl_cipher_list(suites);
      if (!list) return flags_.refuse("cipher-suites", list.error().what);
      client.cipher_list = *list;
    }
    if (!out_.node.client_tls.ca.empty()) {
      client.allowed_hostnames = split_list(flags_["client-cert-allowed-hostname"]);
    }
    out_.node.client_tls.tolerant = true;
    // With peers, a certificate that they reject would show only as a cluster without a quorum.
    out_.node.peer_tls.tolerant = out_.node.initial_cluster.members.size() == 1;
    peer.unverified = unverified_peers_;
    if (unverified_peers_) return std::nullopt;
    peer.allowed_hostnames = split_list(flags_["peer-cert-allowed-hostname"]);
    peer.allowed_common_names = split_list(flags_["peer-cert-allowed-cn"]);
    return std::nullopt;
  }

  Refusal set_peer_client_tls() {
    config::NodeConfig& node = out_.node;
    node.skips_peer_client_names = flags_.on("peer-skip-client-san-verification");
    constexpr const char* flag = "peer-client-cert-file";
    const std::string cert = flags_[flag];
    if (!peer_tls_ || unverified_peers_ || cert.empty() || cert == node.peer_tls.cert) {
      return std::nullopt;
    }
    if (node.peer_transport != config::PeerTransport::tcp) {
      return flags_.refuse(flag, "with QUIC, a member has one certificate for both directions");
    }
    node.peer_client_tls = node.peer_tls;
    node.peer_client_tls.cert = cert;
    node.peer_client_tls.key = flags_["peer-client-key-file"];
    if (!node.peer_client_tls.key.empty()) return std::nullopt;
    return flags_.refuse(flag, "it needs --peer-client-key-file");
  }

  Refusal set_tokens() {
    const std::string tokens = flags_["auth-token"];
    const std::string kind = tokens.substr(0, tokens.find(','));
    if (!kind.empty() && kind != "simple" && kind != "jwt") {
      return flags_.refuse("auth-token", "expected simple, or jwt with its options");
    }
    config::AuthSettings& auth = out_.node.auth;
    auth.password_logins = !kind.empty();
    if (kind.empty()) note("auth-token", "no tokens are issued, so passwords cannot log in");
    if (kind != "jwt") return std::nullopt;
    auth.etcd_jwt = kind;
    for (const std::string& option : split_list(tokens.substr(kind.size()))) {
      const std::string name = option.substr(0, option.find('='));
      if (option.starts_with("ttl=") && duration_of(option.substr(4)) == Duration::zero()) {
        note("auth-token", "ttl is out of range; using 1s");
        auth.etcd_jwt += ",ttl=1s";
      } else if (name == "sign-method" || name == "pub-key" || name == "priv-key" ||
                 name == "ttl") {
        auth.etcd_jwt.append(",").append(option);
      } else {
        note("auth-token", "ignoring the unknown option " + name);
      }
    }
    return std::nullopt;
  }

  const Flags& flags_;
  config::Settings settings_{config::node_program};
  EtcdSettings out_;
  Urls client_;
  Urls peer_;
  Urls metrics_;
  Urls advertised_client_;
  Urls advertised_peer_;
  std::vector<std::string> published_;  // client addresses
  std::string system_ca_;
  std::string cluster_error_;
  bool peer_tls_ = false;
  bool implied_ = false;
  bool unverified_peers_ = false;
};

}  // namespace

tl::expected<EtcdSettings, std::string> settings_of(const Flags& flags,
                                                    const std::vector<std::string>& environment) {
  return Translation(flags).run(environment);
}

}  // namespace aspen::etcd
