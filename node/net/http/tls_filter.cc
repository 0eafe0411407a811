#include "node/net/http/tls_filter.h"

#include <openssl/err.h>

#include <array>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net::http {

TlsFilter::TlsFilter(tls::SslPtr ssl) : ssl_(std::move(ssl)) {
  tls::attach_wire(ssl_.get(), *this);
}

int TlsFilter::give_encrypted(std::span<char> space, BIO* bio) {
  const std::size_t size_bytes = input_.copy(space.data(), space.size());
  input_.remove_prefix(size_bytes);
  if (size_bytes > 0) return static_cast<int>(size_bytes);
  BIO_set_retry_read(bio);
  return -1;
}

int TlsFilter::take_encrypted(std::string_view bytes) {
  ASPEN_ASSERT(output_ != nullptr);
  output_->append(bytes);
  return static_cast<int>(bytes.size());
}

bool TlsFilter::shaken() const noexcept {
  return ::SSL_is_init_finished(ssl_.get()) == 1;
}

bool TlsFilter::open(std::string_view sealed, std::string& output, const Take& take) {
  constexpr std::size_t record_bytes_max = 16 * 1024;
  std::array<char, record_bytes_max> plaintext;
  input_ = sealed;
  output_ = &output;
  std::size_t bytes = 0;
  ::ERR_clear_error();
  int result = ::SSL_read_ex(ssl_.get(), plaintext.data(), plaintext.size(), &bytes);
  while (result == 1) {
    take({plaintext.data(), bytes});
    output_ = &output;  // take() may have sealed something
    result = ::SSL_read_ex(ssl_.get(), plaintext.data(), plaintext.size(), &bytes);
  }
  output_ = nullptr;
  return ::SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_READ;
}

bool TlsFilter::seal(std::string_view plaintext, std::string& output) {
  ASPEN_ASSERT(shaken());
  if (plaintext.empty()) return true;
  output_ = &output;
  std::size_t bytes = 0;
  ::ERR_clear_error();
  const int result = ::SSL_write_ex(ssl_.get(), plaintext.data(), plaintext.size(), &bytes);
  output_ = nullptr;
  return result == 1 && bytes == plaintext.size();
}

void TlsFilter::close(std::string& output) {
  if (!shaken() || (::SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) != 0) return;
  output_ = &output;
  static_cast<void>(::SSL_shutdown(ssl_.get()));
  output_ = nullptr;
}

}  // namespace aspen::net::http
