// The assembly's certificates, peer transport and listeners.
#include <algorithm>
#include <utility>
#include <vector>

#include "node/base/written_address.h"
#include "node/net/http/listen_address.h"
#include "node/server/assembly_parts.h"
#include "node/server/config/exposure.h"

namespace aspen {

namespace {

// What others look for in a certificate, as far as this node knows.
std::vector<std::string> certified_names(const std::string& advertised, const std::string& name) {
  const Result<WrittenAddress> address = parse_written_address(advertised);
  if (!address || address->everywhere()) return {};
  std::vector<std::string> names{address->host};
  if (!name.empty()) names.push_back(name);
  return names;
}

class NoConnections final : public ListenerSink {
 public:
  void on_accept(std::unique_ptr<Stream>) override {}
};

}  // namespace

std::unique_ptr<StartFailure> Assembly::Parts::load_certificates() {
  using net::tls::CertificateUse;
  struct Wanted {
    CertificateUse use;
    const config::TlsFiles& files;
    std::unique_ptr<net::tls::FileCertificates>& loaded;
    std::vector<std::string> names;
  };
  const config::TlsFiles none;
  const bool http_tls = std::ranges::any_of(listeners.http, [](const std::string& url) {
    return url.starts_with("https://") || url.starts_with("unixs://");
  });
  for (const Wanted& wanted :
       {Wanted{CertificateUse::client_port, config.client_tls, client_certificates,
               certified_names(config.advertise_client, "")},
        Wanted{CertificateUse::client_port,
               http_tls ? config.client_tls : none,
               http_certificates,
               {}},
        Wanted{CertificateUse::peer_client, config.peer_client_tls, dial_certificates, {}},
        Wanted{config.peer_client_tls.on() ? CertificateUse::peer_server : CertificateUse::peer,
               config.peer_tls, peer_certificates,
               certified_names(config.advertise_peer, config.name)}}) {
    if (!wanted.files.on()) continue;
    auto loaded = net::tls::FileCertificates::load(
        {.paths = {wanted.files.cert, wanted.files.key, wanted.files.ca},
         .use = wanted.use,
         .names = wanted.names,
         .crl_file = wanted.files.crl,
         .policy = wanted.files.policy,
         .tolerant = wanted.files.tolerant},
        {clock, log, telemetry});
    if (!loaded) {
      return std::make_unique<StartFailure>(StartFailure{exit_usage, loaded.error().text});
    }
    wanted.loaded = std::move(*loaded);
  }
  return nullptr;
}

std::unique_ptr<StartFailure> Assembly::Parts::check_listed_addresses() {
  const Identity& identity = directory.identity();
  const Member* own = identity.bootstrap.find(identity.self.id);
  if (own == nullptr) return nullptr;
  const auto wrong = config::check_reachable(config, own->peer_address, own->client_addresses);
  return wrong ? std::make_unique<StartFailure>(StartFailure{exit_usage, *wrong}) : nullptr;
}

std::unique_ptr<StartFailure> Assembly::Parts::load_secret() {
  if (config.peer_secret_file.empty()) {
    authenticator = std::make_unique<net::tls::HmacAuthenticator>("");
    if (peer_certificates != nullptr) return nullptr;  // they are the proof
    if (std::ranges::none_of(listeners.peer, is_beyond_loopback)) return nullptr;
    log.warn("node", std::string("any process that can reach the peer port can join: set ") +
                         (config.listeners ? "--peer-cert-file, --peer-key-file and "
                                             "--peer-trusted-ca-file"
                                           : "--peer-secret-file, or the --peer-tls flags"));
    return nullptr;
  }
  Result<net::tls::HmacAuthenticator::Loaded> loaded =
      net::tls::HmacAuthenticator::load(config.peer_secret_file);
  if (!loaded) {
    return std::make_unique<StartFailure>(StartFailure{
        exit_usage, "--peer-secret-file " + config.peer_secret_file + ": " + loaded.error().what});
  }
  for (const std::string& warning : loaded->warnings) log.warn("node", warning);
  authenticator = std::move(loaded->authenticator);
  return nullptr;
}

std::unique_ptr<StartFailure> Assembly::Parts::open_transport() {
  Result<std::unique_ptr<net::tcp::TcpTransport>> created =
      net::tcp::TcpTransport::create(peer_admission.get());
  if (!created) return failure("network", created.error());
  transport = std::move(*created);
  if (peer_certificates != nullptr) {
    using net::tls::DiallerNames;
    net::tls::TlsOptions options;
    if (dial_certificates != nullptr) options.dialler_names = DiallerNames::if_present;
    if (config.skips_peer_client_names) options.dialler_names = DiallerNames::unchecked;
    auto tls = net::tls::TlsTransport::create(*transport, *peer_certificates, options);
    if (!tls) return failure("--peer-tls-cert " + config.peer_tls.cert, tls.error());
    tls_transport = std::move(*tls);
  }
  if (dial_certificates != nullptr) {
    auto tls = net::tls::TlsTransport::create(*transport, *dial_certificates);
    if (!tls) return failure("--peer-client-cert-file " + config.peer_client_tls.cert, tls.error());
    dial_transport = std::move(*tls);
  }
  links = tls_transport != nullptr ? tls_transport.get() : static_cast<Transport*>(transport.get());
  if (config.peer_transport != config::PeerTransport::tcp) {
    if (auto failed = open_quic()) return failed;
  }
  if (auto failed = try_listeners()) return failed;
  if (listeners.peer.size() > 1 || (dial_transport != nullptr && !listeners.peer.empty())) {
    multi_transport = std::make_unique<MultiListenTransport>(
        *links, dial_transport != nullptr ? *dial_transport : *links,
        std::vector(listeners.peer.begin() + 1, listeners.peer.end()));
    links = multi_transport.get();
  }
  return nullptr;
}

// Reported here, where the flag is known: those who listen for good cannot tell what is wrong. All
// listen at once, so that two flags with one port are found as well.
std::unique_ptr<StartFailure> Assembly::Parts::try_listeners() const {
  NoConnections nobody;
  std::vector<std::unique_ptr<Listener>> open;
  std::vector<std::string> taken;
  const bool urls = config.listeners.has_value();
  const std::pair<const char*, const std::vector<std::string>*> ports[] = {
      {urls ? "--listen-peer-urls" : "--listen-peer", &listeners.peer},
      {urls ? "--listen-client-urls" : "--listen-client", &listeners.client},
      {urls ? "--listen-metrics-urls" : "--listen-http", &listeners.http}};
  for (const auto& [flag, addresses] : ports) {
    Transport& by = addresses == &listeners.peer ? *links : *transport;
    for (const std::string& written : *addresses) {
      const net::http::ListenAddress address = net::http::listen_address_of(written);
      if (address.unix_socket) continue;
      Result<std::unique_ptr<Listener>> tried = by.listen(address.place, nobody);
      if (!tried) {
        const bool twice = std::ranges::count(taken, address.place) > 0;
        const char* why = twice ? "another --listen flag uses the same port" : tried.error().what;
        return std::make_unique<StartFailure>(
            StartFailure{exit_usage, std::string(flag) + " " + written + ": " + why});
      }
      open.push_back(std::move(*tried));
      taken.push_back(address.place);
    }
  }
  return nullptr;
}

// With certificates, TCP is as safe as QUIC.
bool Assembly::Parts::quic_only() const {
  return config.peer_transport == config::PeerTransport::quic && !config.peer_tls.on();
}

std::string Assembly::Parts::unanswered_hint() const {
  if (quic_only()) {
    return "; if it is running, check that UDP is not blocked, and that it does not use "
           "--peer-transport tcp: switch by way of quic-or-tcp";
  }
  if (config.peer_transport != config::PeerTransport::tcp || config.peer_tls.on()) return {};
  return "; if it is running, check that it does not use --peer-transport quic: switch by way of "
         "quic-or-tcp";
}

std::unique_ptr<StartFailure> Assembly::Parts::open_quic() {
#ifdef ASPEN_WITHOUT_QUIC
  return std::make_unique<StartFailure>(
      StartFailure{exit_usage,
                   "--peer-transport quic: this aspen-node was built without QUIC; use "
                   "--peer-transport tcp, or rebuild with -DASPEN_QUIC=ON"});
#else
  using net::quic::NodeKey;
  NodeKey::Seed seed;
  entropy.fill(seed);
  const std::string where = "--data-dir " + config.data_dir + ": file node-key";
  const Result<std::string> kept = directory.node_key(NodeKey(seed).pem());
  if (!kept) return failure(where, kept.error());
  const Result<NodeKey> key = NodeKey::parse(*kept);
  if (!key) {
    return std::make_unique<StartFailure>(StartFailure{
        exit_usage, where + ": " + key.error().what + "; delete the file to generate a new key"});
  }
  node_key.emplace(*key);
  auto quic =
      net::quic::QuicTransport::create({transport->events(), *node_key, peer_certificates.get()});
  if (!quic) return failure("--peer-tls-cert " + config.peer_tls.cert, quic.error());
  quic_transport = std::move(*quic);
  if (quic_only()) {
    links = quic_transport.get();
    return nullptr;
  }
  dual_transport =
      std::make_unique<net::quic::DualTransport>(transport->events(), *quic_transport, *links);
  links = dual_transport.get();
  return nullptr;
#endif
}

}  // namespace aspen
