#include "node/net/quic/connection.h"

#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "node/base/assert.h"
#include "node/net/quic/options.h"
#include "node/net/quic/quic_transport.h"
#include "node/net/quic/udp_port.h"

namespace aspen::net::quic {

namespace {

// Then others have their turn; the socket tells again.
constexpr int reads_per_wait_max = 4;
// What was read is reported to the other side in steps of this.
constexpr std::size_t report_bytes = stream_window_bytes / 4;

std::string text_of(const ngtcp2_addr& address) {
  tcp::SocketAddress copy;
  copy.size_bytes = address.addrlen;
  std::copy_n(reinterpret_cast<const char*>(address.addr), address.addrlen,
              reinterpret_cast<char*>(copy.get()));
  return to_text(copy);
}

}  // namespace

Connection::Connection(QuicTransport& transport, std::string address, std::optional<PublicKey> key)
    : transport_(transport),
      events_(transport.events()),
      key_(events_.add(*this)),
      port_(nullptr),
      peer_address_(std::move(address)),
      expected_(key) {
  channels_.push_back(std::make_unique<Channel>(*this, events_));
}

Connection::Connection(QuicTransport& transport, UdpPort& port, const ngtcp2_path& path)
    : transport_(transport),
      events_(transport.events()),
      key_(events_.add(*this)),
      port_(&port),
      peer_address_(text_of(path.remote)) {}

Connection::~Connection() {
  ASPEN_ASSERT(engine_ == nullptr);
  events_.remove(key_);
}

std::unique_ptr<Stream> Connection::stream() {
  ASPEN_ASSERT(dialled() && channels_.size() == 1);
  return std::make_unique<ChannelStream>(*channels_[0]);
}

// ---- beginning

void Connection::on_resolved(std::vector<tcp::SocketAddress> addresses) {
  if (over()) return;
  if (addresses.empty()) {
    return break_off({Code::unavailable, "quic: cannot resolve the host name", EHOSTUNREACH});
  }
  began_ = transport_.names().begin(peer_address_, addresses);
  dial(std::move(addresses));
}

void Connection::dial(std::vector<tcp::SocketAddress> addresses) {
  ASPEN_ASSERT(dialled() && phase_ == Phase::resolving);
  addresses_ = std::move(addresses);
  std::reverse(addresses_.begin(), addresses_.end());
  dial_next(EHOSTUNREACH);
}

void Connection::dial_next(int last_error) {
  while (!addresses_.empty()) {
    const tcp::SocketAddress address = addresses_.back();
    addresses_.pop_back();
    if (dial_one(address)) return flush();
    last_error = errno;
  }
  break_off({Code::unavailable, "quic: cannot connect", static_cast<std::uint64_t>(last_error)});
}

// False with errno set.
bool Connection::dial_one(const tcp::SocketAddress& address) {
  nobody_there_ = false;
  held_.clear();
  socket_ = UdpSocket::connected_to(address);
  if (!socket_.open() || !events_.watch(socket_.file(), EPOLLIN, key_)) return false;
  tcp::SocketAddress local = socket_.local();
  tcp::SocketAddress remote = address;
  const ngtcp2_path path{
      {local.get(), local.size_bytes}, {remote.get(), remote.size_bytes}, nullptr};
  engine_ = Engine::dial(transport_.parts_for(*this), path, expected_);
  phase_ = Phase::shaking;
  errno = ENOMEM;
  return engine_ != nullptr;
}

void Connection::accept(const Caller& caller, const ngtcp2_path& path) {
  ASPEN_ASSERT(!dialled() && phase_ == Phase::resolving);
  engine_ = Engine::accept(transport_.parts_for(*this), path, caller);
  phase_ = Phase::shaking;
  if (engine_ == nullptr) break_off({Code::overloaded, "quic: out of memory for a new connection"});
}

void Connection::on_shaken() {
  ASPEN_ASSERT(phase_ == Phase::shaking);
  phase_ = Phase::open;
  if (!dialled()) {
    if (channels_.empty()) ends_at_ = tcp::EventLoop::now() + streamless_time;
    return;
  }
  addresses_.clear();
  if (began_.has_value()) transport_.names().answered(peer_address_, *began_);
  const std::int64_t stream = engine_->open_stream(*channels_[0]);
  if (stream < 0) {
    return end({{Code::unavailable, "quic: the peer accepts no streams", EPROTO}});
  }
  channels_[0]->open(stream, engine_->identity(stream), false);
}

// ---- what has come

void Connection::receive(std::span<const std::uint8_t> datagram, const ngtcp2_path& path,
                         Instant now) {
  if (engine_ == nullptr) return;
  if (const std::optional<Ending> ending = engine_->receive(datagram, path, now)) end(*ending);
}

void Connection::on_events(std::uint32_t events) {
  ASPEN_ASSERT(dialled());
  const Instant now = tcp::EventLoop::now();
  Inbox& inbox = transport_.inbox();
  for (int i = 0; i < reads_per_wait_max && engine_ != nullptr; ++i) {
    const std::span<Arrival> arrivals = inbox.receive(socket_.file(), socket_.local());
    if (arrivals.empty() && errno == ECONNREFUSED) nobody_there_ = true;
    for (Arrival& arrival : arrivals) {
      for_each_datagram(arrival, [&](std::span<const std::uint8_t> datagram) {
        receive(datagram, arrival.path(), now);
      });
    }
    if (!inbox.full()) break;
  }
  if ((events & EPOLLOUT) != 0 && socket_.open()) {
    ASPEN_MAYBE(events_.rewatch(socket_.file(), EPOLLIN, key_));
    return on_room();
  }
  settle();
}

void Connection::on_room() {
  send_held();
  settle();
}

void Connection::on_alarm() {
  const Instant now = tcp::EventLoop::now();
  if (now >= ends_at_) return close();
  if (engine_ == nullptr) return;
  if (const std::optional<Ending> ending = engine_->on_time(now)) return end(*ending);
  settle();
}

void Connection::settle() {
  if (engine_ == nullptr) return;
  if (phase_ == Phase::shaking && engine_->open()) on_shaken();
  if (phase_ == Phase::open) {
    if (const auto ending = engine_->end_if_revoked(transport_.credentials())) return end(*ending);
  }
  flush();
  if (over()) return;
  drop_done_channels();
  // All that its owner has written has arrived.
  if (dialled() &&
      (channels_.empty() || (channels_[0]->left() && channels_[0]->all_acknowledged()))) {
    close();
  }
}

void Connection::set_clock() {
  events_.set_alarm(key_, engine_ == nullptr ? ends_at_ : std::min(ends_at_, engine_->expiry()));
}

// ---- what leaves

Channel* Connection::next_to_send(Engine::Offer& offer) {
  for (std::size_t i = 0; i < channels_.size(); ++i) {
    next_channel_ = (next_channel_ + 1) % channels_.size();
    Channel& channel = *channels_[next_channel_];
    if (channel.offer(offer)) return &channel;
  }
  return nullptr;
}

std::optional<Ending> Connection::fill_outbox() {
  Outbox& outbox = transport_.outbox();
  const Instant now = tcp::EventLoop::now();
  while (held_.empty()) {
    Engine::Offer offer;
    Channel* channel = next_to_send(offer);
    const Engine::Written written = engine_->write(outbox.space(), offer, now);
    if (channel != nullptr) channel->settle(written);
    if (written.ending.has_value()) return written.ending;
    if (written.datagram_bytes > 0) {
      if (const auto batch = outbox.add(written.datagram_bytes, engine_->path())) depart(*batch);
    } else if (channel == nullptr || written.fate == Engine::Fate::left) {
      break;
    }
  }
  return std::nullopt;
}

void Connection::flush() {
  if (engine_ == nullptr) return;
  const std::optional<Ending> ending = fill_outbox();
  if (const auto rest = transport_.outbox().take()) depart(*rest);
  if (ending.has_value()) return end(*ending);
  if (nobody_there_) {
    const Code code = phase_ == Phase::open ? Code::connection_lost : Code::unavailable;
    return end({{code, "quic: connection refused", ECONNREFUSED}, true});
  }
  set_clock();
}

void Connection::depart(const Outbox::Batch& batch) {
  int error = EAGAIN;
  if (held_.empty()) {
    error = dialled() ? socket_.send(batch.departure, *batch.path)
                      : port_->send(batch.departure, *batch.path);
  }
  if (error == ECONNREFUSED) nobody_there_ = true;
  if (error != EAGAIN) return;
  if (held_.empty()) {
    if (dialled()) {
      ASPEN_MAYBE(events_.rewatch(socket_.file(), EPOLLIN | EPOLLOUT, key_));
    } else {
      port_->tell_of_room(*this);
    }
  }
  Held held;
  held.bytes.assign(batch.departure.bytes.begin(), batch.departure.bytes.end());
  held.datagram_bytes = batch.departure.datagram_bytes;
  ::ngtcp2_path_storage_init(&held.path, batch.path->local.addr, batch.path->local.addrlen,
                             batch.path->remote.addr, batch.path->remote.addrlen, nullptr);
  held_.push_back(std::move(held));
}

void Connection::send_held() {
  for (const Held& held : std::exchange(held_, {})) {
    depart({{held.bytes, held.datagram_bytes}, &held.path.path});
  }
}

// ---- channels

Channel& Connection::add_channel() {
  channels_.push_back(std::make_unique<Channel>(*this, events_));
  return *channels_.back();
}

void Connection::drop_done_channels() {
  const std::size_t before = channels_.size();
  std::erase_if(channels_,
                [](const auto& channel) { return channel->left() && channel->closed(); });
  if (before == 0 || !channels_.empty() || dialled()) return;
  ends_at_ = tcp::EventLoop::now() + streamless_time;
  set_clock();
}

void Connection::on_read(const Channel& channel, std::size_t bytes) {
  if (engine_ == nullptr) return;
  engine_->extend(channel.number(), bytes);
  read_bytes_ += bytes;
  if (read_bytes_ < report_bytes) return;
  read_bytes_ = 0;
  flush();
}

void Connection::on_discarded(const Channel& channel, std::size_t bytes) {
  engine_->extend(channel.number(), bytes);
}

void Connection::release(Channel& channel) {
  if (over()) {
    std::erase_if(channels_, [&channel](const auto& one) { return one.get() == &channel; });
    return bury_if_left();
  }
  const bool nothing_left = phase_ != Phase::open || channel.all_acknowledged();
  if (dialled() && nothing_left) return close();
  if (dialled()) ends_at_ = tcp::EventLoop::now() + linger_time;
  if (!channel.closed()) engine_->stop_reading(channel.number());
  channel.finish();
  flush();
}

// Streams that callers have opened go to whoever listens.
void Connection::on_later() {
  for (Channel* channel : std::exchange(opened_, {})) {
    auto stream = std::make_unique<ChannelStream>(*channel);
    ListenerSink* sink = port_->sink();
    if (sink != nullptr) sink->on_accept(std::move(stream));
  }
  if (over()) bury_if_left();
}

// ---- told by the engine

Channel* Connection::on_stream(std::int64_t stream) {
  ASPEN_ASSERT(!dialled());
  Channel& channel = add_channel();
  channel.open(stream, engine_->identity(stream), true);
  if (opened_.empty()) events_.call_later(key_);
  opened_.push_back(&channel);
  ends_at_ = Instant::never();
  return &channel;
}

void Connection::on_bytes(Channel& channel, std::string_view bytes, bool last) {
  channel.receive(bytes, last);
}

void Connection::on_reset(Channel& channel) {
  channel.end_reading({Code::connection_lost, "quic: stream reset by the peer"});
}

void Connection::on_acknowledged(Channel& channel, std::size_t bytes) {
  channel.acknowledged(bytes);
}

void Connection::on_credit(Channel& channel) {
  channel.give_credit();
}

void Connection::on_closed(Channel& channel) {
  channel.set_closed();
}

void Connection::on_new_id(std::string_view id) {
  if (!dialled()) port_->add_id(id, *this);
}

void Connection::on_old_id(std::string_view id) {
  if (!dialled()) port_->remove_id(id);
}

// ---- the end

void Connection::say_farewell() {
  Outbox& outbox = transport_.outbox();
  const std::size_t bytes = engine_->write_farewell(outbox.space(), tcp::EventLoop::now());
  if (bytes == 0) return;
  if (const auto before = outbox.add(bytes, engine_->path())) depart(*before);
  if (const auto rest = outbox.take()) depart(*rest);
}

void Connection::close() {
  if (engine_ != nullptr) say_farewell();
  break_off({Code::connection_lost, "quic: connection closed by this node"});
}

void Connection::end(const Ending& ending) {
  ASPEN_ASSERT(!over() && engine_ != nullptr);
  if (!ending.silent) say_farewell();
  const bool shaking = phase_ == Phase::shaking;
  const Error& error = ending.error;
  if (dialled() && shaking && error.code == Code::unavailable && !addresses_.empty()) {
    engine_.reset();
    return dial_next(static_cast<int>(error.detail));
  }
  // Who listens hears why it was refused, as of a stream that has broken.
  if (!dialled() && shaking && error.code == Code::unauthenticated) {
    opened_.push_back(&add_channel());
    events_.call_later(key_);
  }
  break_off(error);
}

void Connection::break_off(const Error& error) {
  ASPEN_ASSERT(!over());
  phase_ = Phase::over;
  engine_.reset();
  socket_.close();
  held_.clear();
  if (!dialled()) port_->forget(*this);
  ends_at_ = Instant::never();
  set_clock();
  for (const std::unique_ptr<Channel>& channel : channels_) {
    channel->end_reading(error);
    channel->end_writing(error);
  }
  std::erase_if(channels_, [](const auto& channel) { return channel->left(); });
  bury_if_left();
}

void Connection::bury_if_left() {
  ASPEN_ASSERT(over());
  if (buried_ || !channels_.empty() || !opened_.empty()) return;
  buried_ = true;
  transport_.bury(*this);
}

}  // namespace aspen::net::quic
