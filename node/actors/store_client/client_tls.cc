#include "node/actors/store_client/client_tls.h"

#include <openssl/err.h>

#include <array>

#include "node/actors/runtime/thread_system.h"
#include "node/base/text.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"

namespace aspen::net {

namespace {

// The loader's texts name the flags of aspenctl.
std::string with_store_options(std::string text) {
  for (const auto& [flag, option] : {std::pair<std::string_view, const char*>{"--cacert", "ca"},
                                     {"--cert", "cert"},
                                     {"--key", "key"}}) {
    replace_all(text, flag, option);
  }
  return text;
}

bool configure(SSL_CTX* context, const tls::ClientCertificates& files) {
  bool sound = SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1;
  ::SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  if (files.ca.empty()) sound &= ::SSL_CTX_set_default_verify_paths(context) == 1;
  sound &= tls::add_trust_anchors(context, tls::parse_chain(files.ca));
  const tls::Chain chain = tls::parse_chain(files.cert);
  if (chain.empty()) return sound;
  sound &= ::SSL_CTX_use_certificate(context, chain.front().get()) == 1;
  for (std::size_t i = 1; i < chain.size(); ++i) {
    sound &= ::SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, chain[i].get()) == 1;
  }
  return sound && ::SSL_CTX_use_PrivateKey(context, tls::parse_key(files.key).get()) == 1;
}

bool expect_host(SSL* ssl, std::string host) {
  if (::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(ssl), host.c_str()) == 1) return true;
  if (host.ends_with('.')) host.pop_back();
  ::SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return !host.empty() && ::SSL_set1_host(ssl, host.c_str()) == 1 &&
         ::SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data()) == 1;
}

}  // namespace

Result<std::unique_ptr<ClientTls>> ClientTls::open(const tls::ClientPaths& paths,
                                                   const std::string& host) {
  constexpr std::array<unsigned char, 3> protocols{2, 'h', '2'};
  const auto files = tls::load_client_certificates(paths, actor::machine_clock().wall());
  if (!files) return fail(files.error().code, with_store_options(files.error().text));
  const tls::SslContextPtr context(::SSL_CTX_new(::TLS_client_method()));
  auto made = std::make_unique<ClientTls>();
  if (context != nullptr && configure(context.get(), *files)) {
    made->ssl_.reset(::SSL_new(context.get()));
  }
  SSL* const ssl = made->ssl_.get();
  if (ssl == nullptr || !expect_host(ssl, host) ||
      ::SSL_set_alpn_protos(ssl, protocols.data(), protocols.size()) != 0) {
    return fail(Code::invalid_argument, "OpenSSL refuses the certificates or the endpoint's host");
  }
  ::SSL_set_bio(ssl, ::BIO_new(::BIO_s_mem()), ::BIO_new(::BIO_s_mem()));
  ::SSL_set_connect_state(ssl);
  return made;
}

Result<void> ClientTls::decrypt(std::string_view received, std::string& plain) {
  std::size_t bytes = 0;
  ::BIO_write_ex(::SSL_get_rbio(ssl_.get()), received.data(), received.size(), &bytes);
  std::array<char, 16 * 1024> space;
  ::ERR_clear_error();
  while (::SSL_read_ex(ssl_.get(), space.data(), space.size(), &bytes) == 1) {
    plain.append(space.data(), bytes);
  }
  return judge(0);
}

Result<void> ClientTls::encrypt(std::string& plain, std::string& to_send) {
  ::ERR_clear_error();
  std::size_t bytes = 0;
  int result = ::SSL_do_handshake(ssl_.get());
  if (result == 1 && !plain.empty()) {
    result = ::SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &bytes);
    plain.erase(0, bytes);
  }
  const Result<void> judged = result == 1 ? Result<void>() : judge(result);
  std::array<char, 16 * 1024> space;
  while (::BIO_read_ex(::SSL_get_wbio(ssl_.get()), space.data(), space.size(), &bytes) == 1) {
    to_send.append(space.data(), bytes);
  }
  return judged;
}

Result<void> ClientTls::judge(int result) const {
  const int why = ::SSL_get_error(ssl_.get(), result);
  if (why == SSL_ERROR_WANT_READ) return {};
  if (why != SSL_ERROR_SSL) return fail(Code::connection_lost, "the store closed the connection");
  const long verdict = ::SSL_get_verify_result(ssl_.get());
  const char* const reason = verdict != X509_V_OK ? ::X509_verify_cert_error_string(verdict)
                                                  : ::ERR_reason_error_string(::ERR_peek_error());
  return fail(Code::unauthenticated, std::string("TLS with the store failed: ") +
                                         (reason != nullptr ? reason : "unknown"));
}

}  // namespace aspen::net
