#include "node/net/http/tls_acceptor.h"

#include <openssl/err.h>

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/net/tls/chain_check.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"
#include "node/net/tls/tls_context.h"

namespace aspen::net::http {
namespace {

// Each name behind its length, the best first.
constexpr unsigned char protocols[] = {2, 'h', '2', 8, 'h', 't', 't', 'p', '/', '1', '.', '1'};

bool ask_clients(SSL_CTX* context, const std::string& authorities) {
  ::SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  const tls::Chain chain = tls::parse_chain(authorities);
  return !chain.empty() && tls::add_trust_anchors(context, chain);
}

Result<tls::SslContextPtr> make_context(const Certificates& certificates, bool mutual) {
  tls::SslContextPtr made(::SSL_CTX_new(::TLS_server_method()));
  ASPEN_ASSERT(made != nullptr);
  SSL_CTX* context = made.get();
  if (!tls::use_own_certificate(context, certificates) ||
      (mutual && !ask_clients(context, certificates.ca)) ||
      !tls::restrict_peers(context, certificates) ||
      !tls::restrict_protocol(context, certificates.policy)) {
    const unsigned long why = ::ERR_peek_error();
    ::ERR_clear_error();
    return fail(Code::invalid_argument, "tls: certificate, key or CA cannot be used", why);
  }
  SSL_CTX_set_max_cert_list(context, limits::tls_chain_bytes_max);
  ::SSL_CTX_set_options(
      context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // Each connection is verified anew.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_num_tickets(context, 0);
  // What a connection needs to read and write goes back while it is idle.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  ::SSL_CTX_set_alpn_select_cb(context, tls::choose_protocol<protocols, sizeof(protocols)>,
                               nullptr);
  return made;
}

}  // namespace

TlsAcceptor::TlsAcceptor(CertificateSource& source, LogSink* log, bool certificate_optional)
    : source_(source),
      log_(log),
      mutual_(!source.current()->ca.empty()),
      certificate_optional_(certificate_optional) {}

TlsAcceptor::~TlsAcceptor() {
  source_.set_listener({});
}

Result<std::unique_ptr<TlsAcceptor>> TlsAcceptor::make(CertificateSource& source, LogSink* log,
                                                       bool certificate_optional,
                                                       std::function<void()> renewed) {
  std::unique_ptr<TlsAcceptor> made(new TlsAcceptor(source, log, certificate_optional));
  // First of all: a renewal that comes in between is used twice, and not forgotten.
  source.set_listener([raw = made.get(), renewed = std::move(renewed)] {
    const Result<void> used = raw->renew();
    if (used) return renewed();
    if (raw->log_ == nullptr) return;
    raw->log_->error("http2", "renewed certificates cannot be used", {{"error", used.error()}});
  });
  if (const Result<void> first = made->renew(); !first) return tl::unexpected(first.error());
  return made;
}

Result<void> TlsAcceptor::renew() {
  const std::lock_guard renewal(renewal_mutex_);
  Result<tls::SslContextPtr> context = make_context(*source_.current(), mutual_);
  if (!context) return tl::unexpected(context.error());
  if (mutual_ && certificate_optional_)
    ::SSL_CTX_set_verify(context->get(), SSL_VERIFY_PEER, nullptr);
  const std::lock_guard lock(mutex_);
  context_ = std::move(*context);
  return {};
}

tls::SslPtr TlsAcceptor::accept() {
  const std::lock_guard lock(mutex_);
  tls::SslPtr ssl(::SSL_new(context_.get()));
  ASPEN_ASSERT(ssl != nullptr);
  ::SSL_set_accept_state(ssl.get());
  return ssl;
}

bool TlsAcceptor::revokes(const SSL* connection) {
  const std::lock_guard lock(mutex_);
  return tls::revokes(context_.get(), connection);
}

std::string explain_handshake_failure(const SSL* ssl) {
  const int reason = ERR_GET_REASON(::ERR_peek_error());
  ::ERR_clear_error();
  switch (reason) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      return "a client was refused: its certificate" +
             tls::certificate_fault(::SSL_get_verify_result(ssl), "--client-tls-ca", "clientAuth");
    case SSL_R_NO_SHARED_CIPHER:
      return "a client was refused: it offers none of the allowed cipher suites";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "a client was refused: it sent no certificate, but --client-tls-ca requires one";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_UNKNOWN_PROTOCOL:
    case SSL_R_BAD_RECORD_TYPE:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return "a client was refused: it does not use TLS 1.2 or newer: connect with https://";
    case SSL_R_UNSUPPORTED_PROTOCOL:
      return "a client was refused: it does not use TLS 1.2 or newer, or not an allowed version";
    case SSL_R_NO_APPLICATION_PROTOCOL:
      return "a client was refused: it supports neither HTTP/2 nor HTTP/1.1";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
      return "a client rejected the --client-tls-cert certificate: the client may trust a "
             "different CA, or no SAN matches the host name that it dialed";
    default:
      return "the TLS handshake with a client failed";
  }
}

}  // namespace aspen::net::http
