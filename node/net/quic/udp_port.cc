#include "node/net/quic/udp_port.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/assert.h"
#include "node/net/quic/connection.h"
#include "node/net/quic/options.h"
#include "node/net/quic/quic_transport.h"

namespace aspen::net::quic {

namespace {

constexpr int port_reads_per_wait_max = 4;
// How long a proof of an address is good.
constexpr std::uint64_t proof_ns_max = 10 * NGTCP2_SECONDS;
// A caller's first datagram is padded to this, so that no answer is larger (RFC 9000, 14.1).
constexpr std::size_t first_datagram_bytes_min = 1200;
// The least that looks like a datagram of a connection, and what a reset needs before its token.
constexpr std::size_t reset_bytes_min =
    NGTCP2_MIN_STATELESS_RESET_RANDLEN + NGTCP2_STATELESS_RESET_TOKENLEN;
constexpr std::size_t reset_random_bytes_max = 24;

}  // namespace

UdpPort::UdpPort(QuicTransport& transport, UdpSocket socket, std::string address)
    : transport_(transport),
      events_(transport.events()),
      key_(events_.add(*this)),
      socket_(std::move(socket)),
      address_(std::move(address)) {
  ASPEN_ASSERT(socket_.open());
}

UdpPort::~UdpPort() {
  events_.remove(key_);
}

bool UdpPort::watch() noexcept {
  return events_.watch(socket_.file(), EPOLLIN, key_);
}

// ---- connections

void UdpPort::add_id(std::string_view id, Connection& connection) {
  ids_.insert_or_assign(std::string(id), &connection);
}

void UdpPort::remove_id(std::string_view id) {
  const auto found = ids_.find(id);
  if (found != ids_.end()) ids_.erase(found);
}

void UdpPort::forget(Connection& connection) {
  std::erase_if(ids_, [&connection](const auto& entry) { return entry.second == &connection; });
  std::erase(waiting_, &connection);
}

void UdpPort::tell_of_room(Connection& connection) {
  if (waiting_.empty()) ASPEN_MAYBE(events_.rewatch(socket_.file(), EPOLLIN | EPOLLOUT, key_));
  waiting_.push_back(&connection);
}

void UdpPort::on_events(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) {
    ASPEN_MAYBE(events_.rewatch(socket_.file(), EPOLLIN, key_));
    for (Connection* connection : std::exchange(waiting_, {})) connection->on_room();
  }
  read();
  // A connection that has ended meanwhile is buried later than this.
  for (Connection* connection : std::exchange(touched_, {})) connection->settle();
}

void UdpPort::read() {
  now_ = tcp::EventLoop::now();
  Inbox& inbox = transport_.inbox();
  for (int i = 0; i < port_reads_per_wait_max; ++i) {
    for (Arrival& arrival : inbox.receive(socket_.file(), socket_.local())) {
      const ngtcp2_path path = arrival.path();
      for_each_datagram(arrival,
                        [&](std::span<const std::uint8_t> datagram) { take(datagram, path); });
    }
    if (!inbox.full()) return;
  }
}

void UdpPort::take(std::span<const std::uint8_t> datagram, const ngtcp2_path& path) {
  ngtcp2_version_cid header{};
  const int decoded =
      ::ngtcp2_pkt_decode_version_cid(&header, datagram.data(), datagram.size(), id_bytes);
  if (decoded == NGTCP2_ERR_VERSION_NEGOTIATION) {
    if (datagram.size() >= first_datagram_bytes_min) name_versions(header, path);
    return;
  }
  if (decoded != 0) return;
  const auto found =
      ids_.find(std::string_view(reinterpret_cast<const char*>(header.dcid), header.dcidlen));
  if (found == ids_.end()) return on_stranger(datagram, path);
  Connection* connection = found->second;
  connection->receive(datagram, path, now_);
  if (touched_.empty() || touched_.back() != connection) touched_.push_back(connection);
}

// ---- strangers

void UdpPort::on_stranger(std::span<const std::uint8_t> datagram, const ngtcp2_path& path) {
  constexpr std::uint8_t long_header = 0x80;
  if ((datagram[0] & long_header) == 0) return reset(datagram, path);
  if (sink_ != nullptr) on_caller(datagram, path);
}

void UdpPort::on_caller(std::span<const std::uint8_t> datagram, const ngtcp2_path& path) {
  Caller caller;
  const int accepted = ::ngtcp2_accept(&caller.header, datagram.data(), datagram.size());
  if (accepted == NGTCP2_ERR_RETRY) return ask_for_proof(caller.header, path);
  if (accepted != 0) return;
  caller.original_id = caller.header.dcid;
  const std::span<const std::uint8_t> token = ngtcp2::token_of(caller.header);
  if (!token.empty() && token[0] == NGTCP2_CRYPTO_TOKEN_MAGIC_RETRY) {
    const Digest& secret = transport_.address_secret();
    caller.retried =
        ::ngtcp2_crypto_verify_retry_token(
            &caller.original_id, token.data(), token.size(), secret.data(), secret.size(),
            caller.header.version, path.remote.addr, path.remote.addrlen, &caller.header.dcid,
            proof_ns_max, static_cast<std::uint64_t>(now_.ns)) == 0;
    if (!caller.retried) return refuse(caller.header, NGTCP2_INVALID_TOKEN, path);
  }
  if (!caller.retried && transport_.address_proof_needed()) {
    return ask_for_proof(caller.header, path);
  }
  begin(caller, datagram, path);
}

void UdpPort::begin(const Caller& caller, std::span<const std::uint8_t> datagram,
                    const ngtcp2_path& path) {
  Connection* connection = transport_.admit(*this, path);
  if (connection == nullptr) return refuse(caller.header, NGTCP2_CONNECTION_REFUSED, path);
  connection->accept(caller, path);
  connection->receive(datagram, path, now_);
  touched_.push_back(connection);
}

void UdpPort::ask_for_proof(const ngtcp2_pkt_hd& header, const ngtcp2_path& path) {
  const ngtcp2_cid id = random_id();
  const Digest& secret = transport_.address_secret();
  std::array<std::uint8_t, NGTCP2_CRYPTO_MAX_RETRY_TOKENLEN> token{};
  const ngtcp2_ssize token_bytes = ::ngtcp2_crypto_generate_retry_token(
      token.data(), secret.data(), secret.size(), header.version, path.remote.addr,
      path.remote.addrlen, &id, &header.dcid, static_cast<std::uint64_t>(now_.ns));
  if (token_bytes < 0) return;
  std::array<std::uint8_t, first_datagram_bytes_min> space{};
  const ngtcp2_ssize bytes = ::ngtcp2_crypto_write_retry(
      space.data(), space.size(), header.version, &header.scid, &id, &header.dcid, token.data(),
      static_cast<std::size_t>(token_bytes));
  if (bytes > 0) answer(std::span(space).first(static_cast<std::size_t>(bytes)), path);
}

void UdpPort::refuse(const ngtcp2_pkt_hd& header, std::uint64_t why, const ngtcp2_path& path) {
  std::array<std::uint8_t, first_datagram_bytes_min> space{};
  const ngtcp2_ssize bytes = ::ngtcp2_crypto_write_connection_close(
      space.data(), space.size(), header.version, &header.scid, &header.dcid, why, nullptr, 0);
  if (bytes > 0) answer(std::span(space).first(static_cast<std::size_t>(bytes)), path);
}

void UdpPort::name_versions(const ngtcp2_version_cid& header, const ngtcp2_path& path) {
  constexpr std::array<std::uint32_t, 1> versions{NGTCP2_PROTO_VER_V1};
  std::array<std::uint8_t, first_datagram_bytes_min> space{};
  std::uint8_t random = 0;
  static_cast<void>(::gnutls_rnd(GNUTLS_RND_NONCE, &random, 1));
  const ngtcp2_ssize bytes = ::ngtcp2_pkt_write_version_negotiation(
      space.data(), space.size(), random, header.scid, header.scidlen, header.dcid, header.dcidlen,
      versions.data(), versions.size());
  if (bytes > 0) answer(std::span(space).first(static_cast<std::size_t>(bytes)), path);
}

// Shorter than what it answers, so that two who do not know each other soon fall silent.
void UdpPort::reset(std::span<const std::uint8_t> datagram, const ngtcp2_path& path) {
  if (datagram.size() <= reset_bytes_min) return;
  ngtcp2_cid id{};
  ::ngtcp2_cid_init(&id, datagram.data() + 1, id_bytes);
  std::array<std::uint8_t, NGTCP2_STATELESS_RESET_TOKENLEN> token{};
  const Digest& secret = transport_.reset_secret();
  if (::ngtcp2_crypto_generate_stateless_reset_token(token.data(), secret.data(), secret.size(),
                                                     &id) != 0) {
    return;
  }
  std::array<std::uint8_t, reset_random_bytes_max> random{};
  static_cast<void>(::gnutls_rnd(GNUTLS_RND_NONCE, random.data(), random.size()));
  const std::size_t random_bytes =
      std::min(random.size(), datagram.size() - 1 - NGTCP2_STATELESS_RESET_TOKENLEN);
  std::array<std::uint8_t, reset_random_bytes_max + NGTCP2_STATELESS_RESET_TOKENLEN> space{};
  const ngtcp2_ssize bytes = ::ngtcp2_pkt_write_stateless_reset(
      space.data(), space.size(), token.data(), random.data(), random_bytes);
  if (bytes > 0) answer(std::span(space).first(static_cast<std::size_t>(bytes)), path);
}

void UdpPort::answer(std::span<const std::uint8_t> datagram, const ngtcp2_path& path) noexcept {
  ASPEN_MAYBE(socket_.send({datagram, datagram.size()}, path));
}

}  // namespace aspen::net::quic
