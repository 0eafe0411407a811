// Owners of OpenSSL's objects, adapters to its callbacks, and its unit of time.
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/assert.h"

namespace aspen::net::tls {

template <auto free_function>
struct FreedBy {
  template <class T>
  void operator()(T* object) const noexcept {
    free_function(object);
  }
};

using BioPtr = std::unique_ptr<BIO, FreedBy<&::BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, FreedBy<&::EVP_PKEY_free>>;
using CertificatePtr = std::unique_ptr<X509, FreedBy<&::X509_free>>;
using StorePtr = std::unique_ptr<X509_STORE, FreedBy<&::X509_STORE_free>>;
using StoreContextPtr = std::unique_ptr<X509_STORE_CTX, FreedBy<&::X509_STORE_CTX_free>>;
using StackPtr =
    std::unique_ptr<STACK_OF(X509), decltype([](STACK_OF(X509) * stack) { sk_X509_free(stack); })>;
using SslContextPtr = std::unique_ptr<SSL_CTX, FreedBy<&::SSL_CTX_free>>;
using SslPtr = std::unique_ptr<SSL, FreedBy<&::SSL_free>>;

using Chain = std::vector<CertificatePtr>;

// Null unless `der` is one whole object.
template <class Pointer, auto decode>
Pointer decode_der(std::string_view der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  const auto* const begin = bytes;
  Pointer object(decode(nullptr, &bytes, static_cast<long>(der.size())));
  ::ERR_clear_error();
  // An editor may have added a line break. Anything else behind the object would be dropped.
  const auto consumed = static_cast<std::size_t>(bytes - begin);
  if (der.find_first_not_of("\r\n", consumed) != std::string_view::npos) object.reset();
  return object;
}

// Lets `ssl` exchange its records with `wire`, whose give_encrypted(space, bio) and
// take_encrypted(bytes) return what a BIO's read and write return.
template <class Wire>
void attach_wire(SSL* ssl, Wire& wire) {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "aspen");
    ASPEN_ASSERT(made != nullptr);
    ::BIO_meth_set_read(made, [](BIO* bio, char* space, int size_bytes) {
      BIO_clear_retry_flags(bio);
      if (size_bytes <= 0) return 0;
      auto& own = *static_cast<Wire*>(::BIO_get_data(bio));
      return own.give_encrypted({space, static_cast<std::size_t>(size_bytes)}, bio);
    });
    ::BIO_meth_set_write(made, [](BIO* bio, const char* bytes, int size_bytes) {
      BIO_clear_retry_flags(bio);
      auto& own = *static_cast<Wire*>(::BIO_get_data(bio));
      return own.take_encrypted({bytes, static_cast<std::size_t>(size_bytes)});
    });
    // A flush is asked for after each flight; all is written already.
    ::BIO_meth_set_ctrl(
        made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  BIO* bio = ::BIO_new(method);
  ASPEN_ASSERT(bio != nullptr);
  ::BIO_set_data(bio, &wire);
  ::BIO_set_init(bio, 1);
  ::SSL_set_bio(ssl, bio, bio);  // which owns it
}

// An ALPN callback. `protocols`: names, each behind its length, the best first.
template <const unsigned char* protocols, unsigned int size_bytes>
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* chosen_bytes,
                    const unsigned char* offered, unsigned int offered_bytes, void*) {
  unsigned char* found = nullptr;
  if (::SSL_select_next_proto(&found, chosen_bytes, protocols, size_bytes, offered,
                              offered_bytes) != OPENSSL_NPN_NEGOTIATED) {
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  }
  *chosen = found;
  return SSL_TLSEXT_ERR_OK;
}

// What was written to a memory BIO.
inline std::string text_of(BIO* bio) {
  char* text = nullptr;
  const long size_bytes = ::BIO_get_mem_data(bio, &text);
  return std::string(text, static_cast<std::size_t>(size_bytes));
}

// OpenSSL counts time in whole seconds.
inline constexpr std::int64_t ns_per_second = 1'000'000'000;

}  // namespace aspen::net::tls
