#include "node/net/http/tls_filter.h"

#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net::http {

// What OpenSSL reads from and writes to.
struct TlsWire {
  static int read(BIO* bio, char* space, int size_bytes) {
    BIO_clear_retry_flags(bio);
    auto& filter = *static_cast<TlsFilter*>(::BIO_get_data(bio));
    const std::string_view part =
        filter.input_.substr(0, static_cast<std::size_t>(std::max(size_bytes, 0)));
    if (part.empty()) {
      BIO_set_retry_read(bio);
      return -1;
    }
    std::ranges::copy(part, space);
    filter.input_.remove_prefix(part.size());
    return static_cast<int>(part.size());
  }
  static int write(BIO* bio, const char* bytes, int size_bytes) {
    BIO_clear_retry_flags(bio);
    auto& filter = *static_cast<TlsFilter*>(::BIO_get_data(bio));
    ASPEN_ASSERT(filter.output_ != nullptr);
    filter.output_->append(bytes, static_cast<std::size_t>(size_bytes));
    return size_bytes;
  }
  // A flush is asked for after each flight; all is written already.
  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }
  static int create(BIO* bio) {
    ::BIO_set_init(bio, 1);
    return 1;
  }
  // One for all.
  static const BIO_METHOD* method() {
    static const BIO_METHOD* made = [] {
      BIO_METHOD* each = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "http2");
      ASPEN_ASSERT(each != nullptr);
      ::BIO_meth_set_read(each, read);
      ::BIO_meth_set_write(each, write);
      ::BIO_meth_set_ctrl(each, control);
      ::BIO_meth_set_create(each, create);
      return each;
    }();
    return made;
  }
};

TlsFilter::TlsFilter(tls::SslPtr ssl) : ssl_(std::move(ssl)) {
  BIO* wire = ::BIO_new(TlsWire::method());
  ASPEN_ASSERT(wire != nullptr);
  ::BIO_set_data(wire, this);
  ::SSL_set_bio(ssl_.get(), wire, wire);  // which owns it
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
