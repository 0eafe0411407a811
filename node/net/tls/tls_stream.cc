#include "node/net/tls/tls_stream.h"

#include <openssl/err.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/net/tls/certificate_check.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"
#include "node/net/tls/tls_context.h"
#include "node/net/tls/tls_transport.h"

namespace aspen::net::tls {

namespace {

constexpr std::size_t record_bytes_max = 16 * 1024;
constexpr std::string_view binding_label = "EXPORTER-Channel-Binding";
// A handshake's flights and answers to requests for new keys come on top of what is written.
constexpr std::size_t pending_bytes_hard_max =
    limits::tls_pending_bytes_max + 2 * limits::tls_chain_bytes_max;
static_assert(limits::tls_pending_bytes_max >= 2 * record_bytes_max);

}  // namespace

CertifiedIdentity::CertifiedIdentity(CertificatePtr certificate, std::string binding, bool verified)
    : certificate_(std::move(certificate)), binding_(std::move(binding)), verified_(verified) {
  ASPEN_ASSERT(certificate_ != nullptr);
  ASPEN_ASSERT(binding_.size() == binding_bytes);
}

bool CertifiedIdentity::names(std::string_view name) const {
  return !verified_ || is_for_host(certificate_.get(), name);
}

std::string CertifiedIdentity::describe() const {
  std::string text;
  int left = 8;
  for (const auto& [kind, name] : alternative_names(certificate_.get())) {
    const bool is_host = !name.empty() && (kind == GEN_DNS || kind == GEN_IPADD);
    if (is_host && left-- > 0) text += (text.empty() ? "" : ", ") + name;
  }
  return text.empty() ? "no host" : text;
}

// ---- the stream

class TlsStream::Parts {
 public:
  explicit Parts(std::span<const std::string_view> parts) : parts_(parts) { skip_empty(); }
  [[nodiscard]] bool done() const noexcept { return number_ == parts_.size(); }

  // What one record can hold, from where it lies or, if it is scattered, gathered in `space`.
  [[nodiscard]] std::string_view next(std::string& space) const {
    ASPEN_ASSERT(!done());
    std::string_view first = parts_[number_].substr(offset_);
    if (first.size() >= record_bytes_max || number_ + 1 == parts_.size()) {
      return first.substr(0, record_bytes_max);
    }
    space.assign(first);
    for (std::size_t i = number_ + 1; i < parts_.size() && space.size() < record_bytes_max; ++i) {
      space.append(parts_[i].substr(0, record_bytes_max - space.size()));
    }
    return space;
  }

  void consume(std::size_t size_bytes) {
    while (size_bytes > 0) {
      ASPEN_ASSERT(!done());
      const std::size_t here = std::min(size_bytes, parts_[number_].size() - offset_);
      size_bytes -= here;
      offset_ += here;
      skip_empty();
    }
  }

 private:
  void skip_empty() {
    while (!done() && offset_ == parts_[number_].size()) {
      ++number_;
      offset_ = 0;
    }
  }

  std::span<const std::string_view> parts_;
  std::size_t number_ = 0;
  std::size_t offset_ = 0;
};

TlsStream::TlsStream(TlsTransport& transport, std::unique_ptr<Stream> below, SslPtr ssl)
    : transport_(transport), below_(std::move(below)), ssl_(std::move(ssl)) {
  ASPEN_ASSERT(below_ != nullptr && ssl_ != nullptr);
  attach_wire(ssl_.get(), *this);
  below_->set_sink(this);
}

TlsStream::~TlsStream() {
  if (state_ == State::open && write_error_.code == Code::ok) {
    ::ERR_clear_error();
    static_cast<void>(::SSL_shutdown(ssl_.get()));
    flush();
  }
  if (says_farewell_) transport_.keep_for_farewell(std::move(below_));
}

void TlsStream::set_sink(StreamSink* sink) {
  sink_ = sink;
  // The stream below tells this one, which tells the new sink.
  if (sink != nullptr) below_->set_sink(this);
}

void TlsStream::on_ready() {
  if (state_ == State::shaking) shake_hands();
  flush();
  // Last: the sink may close this stream.
  if (state_ != State::shaking && sink_ != nullptr) sink_->on_ready();
}

int TlsStream::give_encrypted(std::span<char> space, BIO* bio) {
  const Result<std::size_t> bytes = below_->read(space);
  if (!bytes) {
    below_error_ = bytes.error();
    return -1;
  }
  if (*bytes > 0) return static_cast<int>(*bytes);
  BIO_set_retry_read(bio);
  return -1;
}

int TlsStream::take_encrypted(std::string_view bytes) {
  if (pending_.size() + bytes.size() > pending_bytes_hard_max) {
    below_error_ = {Code::connection_lost, "tls: send buffer full: the peer is not reading"};
    return -1;
  }
  // After a failed write only the read that finds out why is of interest.
  if (write_error_.code == Code::ok) pending_.append(bytes);
  return static_cast<int>(bytes.size());
}

void TlsStream::flush() {
  while (!pending_.empty()) {
    const std::string_view parts[] = {pending_};
    const Result<std::size_t> taken = below_->write(parts);
    if (!taken) {
      write_error_ = taken.error();
      pending_.clear();
      return;
    }
    const bool all = *taken == pending_.size();
    pending_.erase(0, *taken);
    if (!all) return;
  }
}

void TlsStream::shake_hands() {
  ASPEN_ASSERT(state_ == State::shaking);
  ::ERR_clear_error();
  const int result = ::SSL_do_handshake(ssl_.get());
  if (result == 1) return on_shaken();
  judge(result);
}

void TlsStream::on_shaken() {
  const unsigned char* protocol = nullptr;
  unsigned int protocol_bytes = 0;
  ::SSL_get0_alpn_selected(ssl_.get(), &protocol, &protocol_bytes);
  if (std::string_view(reinterpret_cast<const char*>(protocol), protocol_bytes) != link_protocol) {
    return break_off({Code::unauthenticated, "tls: the remote end is not a node"});
  }
  CertificatePtr certificate(::SSL_get1_peer_certificate(ssl_.get()));
  std::string binding(binding_bytes, '\0');
  const int bound = ::SSL_export_keying_material(
      ssl_.get(), reinterpret_cast<unsigned char*>(binding.data()), binding.size(),
      binding_label.data(), binding_label.size(), nullptr, 0, 0);
  ASPEN_ASSERT(certificate != nullptr);
  ASPEN_ASSERT(::SSL_get_verify_result(ssl_.get()) == X509_V_OK);
  ASPEN_ASSERT(bound == 1);
  const DiallerNames names = transport_.options_.dialler_names;
  const bool checks_names = ::SSL_is_server(ssl_.get()) == 0 || names == DiallerNames::required ||
                            (names == DiallerNames::if_present && names_a_host(certificate.get()));
  identity_.emplace(std::move(certificate), std::move(binding),
                    checks_names && verifies_peers(::SSL_get_SSL_CTX(ssl_.get())));
  state_ = State::open;
}

// What it means that a call of OpenSSL did not succeed.
void TlsStream::judge(int result) {
  const int why = ::SSL_get_error(ssl_.get(), result);
  if (why == SSL_ERROR_WANT_READ) return;
  if (why == SSL_ERROR_ZERO_RETURN) {
    return break_off({Code::connection_lost, "tls: the peer closed the connection"});
  }
  if (why != SSL_ERROR_SSL && below_error_.code != Code::ok) return break_off(below_error_);
  const Error error =
      state_ == State::shaking ? handshake_error(ssl_.get()) : record_error(ssl_.get());
  break_off(error);
  says_farewell_ = true;
}

void TlsStream::end_if_revoked() {
  if (state_ != State::open) return;
  ASPEN_MAYBE(transport_.refresh().has_value());
  const std::uint64_t current = transport_.contexts_made_;
  if (std::exchange(checked_context_, current) == current) return;
  if (revokes(transport_.context_.get(), ssl_.get()))
    break_off(chain_error(X509_V_ERR_CERT_REVOKED));
}

void TlsStream::break_off(const Error& error) {
  ASPEN_ASSERT(state_ != State::broken);
  ASPEN_ASSERT(error.code != Code::ok);
  state_ = State::broken;
  error_ = error;
}

Result<std::size_t> TlsStream::read(std::span<char> space) {
  ASPEN_ASSERT(!space.empty());
  end_if_revoked();
  if (state_ == State::broken) return tl::unexpected(error_);
  if (state_ == State::shaking) return std::size_t{0};
  std::size_t filled = 0;
  while (filled < space.size()) {
    ::ERR_clear_error();
    std::size_t bytes = 0;
    const int result =
        ::SSL_read_ex(ssl_.get(), space.data() + filled, space.size() - filled, &bytes);
    if (result != 1) {
      judge(result);
      break;
    }
    filled += bytes;
  }
  flush();
  if (state_ != State::broken) return filled;
  if (filled == 0) return tl::unexpected(error_);
  // What came before the end is given first, and the end is told again.
  below_->set_sink(this);
  return filled;
}

// RFC 8446 5.5: a key of AES-GCM is good for 2^24.5 records.
void TlsStream::renew_key() {
  if (++records_ % transport_.records_per_key() != 0) return;
  const int renewed = ::SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
  ASPEN_ASSERT(renewed == 1);
}

// Fills the buffer. False if the stream has broken.
bool TlsStream::encrypt(Parts& parts, std::size_t& taken) {
  std::string gathered;
  while (!parts.done() && pending_.size() < limits::tls_pending_bytes_max) {
    const std::string_view record = parts.next(gathered);
    ::ERR_clear_error();
    renew_key();
    std::size_t bytes = 0;
    const int result = ::SSL_write_ex(ssl_.get(), record.data(), record.size(), &bytes);
    if (result != 1) {
      judge(result);
      ASPEN_ASSERT(state_ == State::broken);
      return false;
    }
    ASPEN_ASSERT(bytes == record.size());
    parts.consume(bytes);
    taken += bytes;
  }
  return true;
}

Result<std::size_t> TlsStream::write(std::span<const std::string_view> offered) {
  end_if_revoked();
  if (state_ == State::broken) return tl::unexpected(error_);
  if (state_ == State::shaking) return std::size_t{0};
  Parts parts(offered);
  std::size_t taken = 0;
  // Nothing is pending after a flush unless the stream below is full and will tell of room.
  while (write_error_.code == Code::ok && !parts.done()) {
    if (!encrypt(parts, taken)) return tl::unexpected(error_);
    flush();
    if (!pending_.empty()) break;
  }
  if (write_error_.code != Code::ok) return tl::unexpected(write_error_);
  return taken;
}

}  // namespace aspen::net::tls
