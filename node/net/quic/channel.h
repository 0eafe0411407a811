// One stream of a QUIC connection: what has come and was not read, and what was written and is not
// acknowledged. The connection owns it and moves the bytes; the stream's owner has a ChannelStream.
//
// Bounds: stream_window_bytes unread; unsent_bytes_max unsent, and sent what the other side and the
// path allow. Thread: that of the transport.
#pragma once

#include <ngtcp2/ngtcp2.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/net/quic/byte_queue.h"
#include "node/net/quic/engine.h"
#include "node/net/tcp/event_loop.h"
#include "node/port/transport.h"

namespace aspen::net::quic {

class Connection;

class Channel final : public tcp::Source {
 public:
  Channel(Connection& connection, tcp::EventLoop& events);
  ~Channel() override;
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // ---- for the stream's owner
  void set_sink(StreamSink* sink);
  [[nodiscard]] Result<std::size_t> read(std::span<char> space);
  [[nodiscard]] Result<std::size_t> write(std::span<const std::string_view> parts);
  [[nodiscard]] const StreamIdentity* identity() const noexcept { return identity_.get(); }
  [[nodiscard]] const std::string& peer_address() const noexcept;
  // Closes it: this object may be gone afterwards.
  void leave();

  // ---- for the connection
  [[nodiscard]] std::int64_t number() const noexcept { return number_; }
  // Bytes can go both ways from now on. `announced`: the other side knows of the stream.
  void open(std::int64_t number, std::unique_ptr<StreamIdentity> identity, bool announced);
  void receive(std::string_view bytes, bool last);
  void acknowledged(std::size_t bytes);
  void give_credit() noexcept { blocked_ = false; }
  // Nothing more comes, or nothing more is taken; what has come can still be read.
  void end_reading(const Error& why);
  void end_writing(const Error& why);
  // What the next datagram may carry of it; false: nothing.
  [[nodiscard]] bool offer(Engine::Offer& offer);
  void settle(const Engine::Written& written);
  // Sends what is left, and then its end.
  void finish() noexcept { finishes_ = true; }
  // Its owner has closed the stream.
  [[nodiscard]] bool left() const noexcept { return left_; }
  [[nodiscard]] bool all_acknowledged() const noexcept { return out_.empty(); }
  // The other side has done with it, too, and knows that this side has.
  void set_closed() noexcept { closed_ = true; }
  [[nodiscard]] bool closed() const noexcept { return closed_; }

  void on_later() override;

 private:
  [[nodiscard]] std::size_t unsent() const noexcept { return out_.size() - sent_; }
  void tell();

  Connection& connection_;
  tcp::EventLoop& events_;
  const std::uint64_t key_;
  StreamSink* sink_ = nullptr;
  bool told_ = false;
  bool left_ = false;
  bool closed_ = false;

  std::int64_t number_ = -1;
  std::unique_ptr<StreamIdentity> identity_;
  ByteQueue in_;
  Error read_end_;
  ByteQueue out_;
  std::size_t sent_ = 0;  // of `out_`, not acknowledged
  Error write_end_;
  bool wants_room_ = false;  // a write was not taken whole
  bool unannounced_ = false;
  bool blocked_ = false;
  bool finishes_ = false;
  bool finished_ = false;
  std::array<ngtcp2_vec, 2> offered_{};
};

// What the owner of a stream has of it.
class ChannelStream final : public Stream {
 public:
  explicit ChannelStream(Channel& channel) : channel_(channel) {}
  ~ChannelStream() override { channel_.leave(); }
  ChannelStream(const ChannelStream&) = delete;
  ChannelStream& operator=(const ChannelStream&) = delete;

  void set_sink(StreamSink* sink) override { channel_.set_sink(sink); }
  [[nodiscard]] Result<std::size_t> read(std::span<char> space) override {
    return channel_.read(space);
  }
  [[nodiscard]] Result<std::size_t> write(std::span<const std::string_view> parts) override {
    return channel_.write(parts);
  }
  [[nodiscard]] std::string peer_address() const override { return channel_.peer_address(); }
  [[nodiscard]] StreamKind kind() const override { return StreamKind::quic; }
  [[nodiscard]] const StreamIdentity* identity() const override { return channel_.identity(); }

 private:
  Channel& channel_;
};

}  // namespace aspen::net::quic
