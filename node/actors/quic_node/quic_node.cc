#include "node/actors/quic_node/quic_node.h"

#include <map>
#include <memory>
#include <utility>

#include "node/base/limits.h"
#include "node/net/quic/dual_transport.h"
#include "node/net/quic/node_key.h"
#include "node/net/quic/quic_transport.h"
#include "node/net/tls/tls_transport.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/written_file.h"

namespace aspen::net {

namespace {

Result<quic::NodeKey> read_key(const std::string& path) {
  const Result<std::string> pem =
      platform::posix::read_written_text(path, limits::certificate_file_bytes_max);
  return pem.and_then(quic::NodeKey::parse).map_error([&path](const Error& error) {
    return fail(error.code, "key_file " + path + ": " + error.what, error.detail).value();
  });
}

quic::NodeKey new_key() {
  quic::NodeKey::Seed seed;
  platform::posix::PosixEntropy().fill(seed);
  return quic::NodeKey(seed);
}

class OwningQuicTransport final : public Transport {
 public:
  explicit OwningQuicTransport(const quic::NodeKey& key) : key_(key) {}

  Result<void> open(tcp::EventLoop& events, const TlsFiles* files, TcpNodeOptions& node) {
    if (files != nullptr) {
      auto certificates = load_certificates(*files, node);
      if (!certificates) return tl::unexpected<Error>(certificates.error());
      certificates_ = std::move(*certificates);
    }
    auto quic = quic::QuicTransport::create({events, key_, certificates_.get()});
    if (!quic) return tl::unexpected<Error>(quic.error());
    quic_ = std::move(*quic);
    links_ = quic_.get();
    return take_pins(node);
  }
  // Precondition: open.
  Result<void> add_fallback(tcp::TcpTransport& tcp) {
    if (certificates_ != nullptr) {
      auto tls = tls::TlsTransport::create(tcp, *certificates_);
      if (!tls) return tl::unexpected<Error>(tls.error());
      tls_ = std::move(*tls);
    }
    dual_ = std::make_unique<quic::DualTransport>(tcp.events(), *quic_, tls_ ? *tls_ : tcp);
    links_ = dual_.get();
    return {};
  }

  Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                           ListenerSink& sink) override {
    return links_->listen(address, sink);
  }
  Result<std::unique_ptr<Stream>> connect(const std::string& address) override {
    const auto pinned = pinned_.find(address);
    return pinned == pinned_.end() ? links_->connect(address) : quic_->connect(pinned->second);
  }

 private:
  // The node identifies and gossips its peers by their plain addresses.
  Result<void> take_pins(TcpNodeOptions& node) {
    for (std::string& peer : node.peers) {
      const std::size_t mark = peer.find('@');
      if (mark == std::string::npos) continue;
      if (certificates_ != nullptr) {
        return fail(Code::invalid_argument, "a peer's key cannot be pinned with certificates");
      }
      const Result<quic::PublicKey> key = quic::parse_public_key(peer.substr(0, mark));
      if (!key) return tl::unexpected<Error>(key.error());
      pinned_.emplace(peer.substr(mark + 1), peer);
      peer.erase(0, mark + 1);
      node.node.pinned_peers.push_back(peer);
    }
    return {};
  }

  const quic::NodeKey key_;
  std::unique_ptr<CertificateSource> certificates_;
  std::unique_ptr<quic::QuicTransport> quic_;
  std::unique_ptr<Transport> tls_;
  std::unique_ptr<Transport> dual_;
  Transport* links_ = nullptr;                 // quic_, or dual_ over it
  std::map<std::string, std::string> pinned_;  // "host:port" to "key@host:port"
};

}  // namespace

TransportOption quic_transport(QuicIdentity identity) {
  const TlsFiles& files = identity.tls;
  const bool certified = !files.cert.empty() || !files.key.empty() || !files.ca.empty();
  const bool encrypts = certified || !identity.tcp_fallback;
  auto open = [identity = std::move(identity), certified](
                  tcp::TcpTransport& tcp,
                  TcpNodeOptions& node) -> Result<std::unique_ptr<Transport>> {
    const Result<quic::NodeKey> key =
        identity.key_file.empty() ? new_key() : read_key(identity.key_file);
    if (!key) return tl::unexpected<Error>(key.error());
    auto transport = std::make_unique<OwningQuicTransport>(*key);
    Result<void> opened = transport->open(tcp.events(), certified ? &identity.tls : nullptr, node);
    if (opened && identity.tcp_fallback) opened = transport->add_fallback(tcp);
    if (!opened) return tl::unexpected<Error>(opened.error());
    return transport;
  };
  return {.open = std::move(open), .authenticates = certified, .encrypts = encrypts};
}

Result<std::string> quic_public_key(const std::string& key_file) {
  const Result<quic::NodeKey> key = read_key(key_file);
  if (!key) return tl::unexpected<Error>(key.error());
  return quic::to_hex(key->public_key());
}

}  // namespace aspen::net
