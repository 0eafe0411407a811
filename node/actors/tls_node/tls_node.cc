#include "node/actors/tls_node/tls_node.h"

#include <utility>

#include "node/actors/remote/words.h"
#include "node/net/tcp/address.h"
#include "node/net/tls/certificate_files.h"
#include "node/net/tls/tls_transport.h"

namespace aspen::net {

namespace {

class OwningTlsTransport final : public Transport {
 public:
  OwningTlsTransport(std::unique_ptr<CertificateSource> certificates,
                     std::unique_ptr<Transport> tls)
      : certificates_(std::move(certificates)), tls_(std::move(tls)) {}

  Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                           ListenerSink& sink) override {
    return tls_->listen(address, sink);
  }
  Result<std::unique_ptr<Stream>> connect(const std::string& address) override {
    return tls_->connect(address);
  }

 private:
  std::unique_ptr<CertificateSource> certificates_;
  std::unique_ptr<Transport> tls_;
};

}  // namespace

Result<std::unique_ptr<CertificateSource>> load_certificates(const TlsFiles& files,
                                                             const TcpNodeOptions& node) {
  if (files.cert.empty() || files.key.empty() || files.ca.empty()) {
    return fail(Code::invalid_argument, "TLS needs all of the files cert, key and ca");
  }
  // Never destroyed: a node may be a static object itself.
  static StderrLog& log = *std::make_unique<StderrLog>().release();
  static NullTelemetry& telemetry = *std::make_unique<NullTelemetry>().release();
  tls::FileCertificates::Options options{.paths = {files.cert, files.key, files.ca},
                                         .use = tls::CertificateUse::peer};
  if (const auto address = tcp::split_address(node.address)) {
    options.names = {address->host, node.name};
  }
  auto loaded =
      tls::FileCertificates::load(std::move(options), {actor::machine_clock(), log, telemetry});
  if (loaded) return std::unique_ptr<CertificateSource>(std::move(*loaded));
  const std::string text = remote::with_option_names(loaded.error().text);
  log.error("remote", text, {});
  return fail(loaded.error().code, text);
}

TransportOption mutual_tls(TlsFiles files) {
  auto open = [files = std::move(files)](
                  tcp::TcpTransport& tcp,
                  TcpNodeOptions& node) -> Result<std::unique_ptr<Transport>> {
    auto certificates = load_certificates(files, node);
    if (!certificates) return tl::unexpected<Error>(certificates.error());
    auto tls = tls::TlsTransport::create(tcp, **certificates);
    if (!tls) return tl::unexpected<Error>(tls.error());
    return std::make_unique<OwningTlsTransport>(std::move(*certificates), std::move(*tls));
  };
  return {.open = std::move(open), .authenticates = true, .encrypts = true};
}

}  // namespace aspen::net
