// Owners of OpenSSL's objects, and its unit of time.
#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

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

// What was written to a memory BIO.
inline std::string text_of(BIO* bio) {
  char* text = nullptr;
  const long size_bytes = ::BIO_get_mem_data(bio, &text);
  return std::string(text, static_cast<std::size_t>(size_bytes));
}

// OpenSSL counts time in whole seconds.
inline constexpr std::int64_t ns_per_second = 1'000'000'000;

}  // namespace aspen::net::tls
