// A QUIC connection with its streams: one that was dialled, over a socket of its own and with one
// stream, or one of a caller, over the socket of a UdpPort and with the streams that the caller
// opens.
//
//   resolving -> shaking -> open -> over
//        \__________\_________/
//
// A dialled connection tries the addresses of a name one after the other, and lives as long as its
// stream; what was written is still delivered, for linger_time at most. One of a caller goes on
// without streams for streamless_time, so that its caller can open another one.
//
// Owner: QuicTransport, which buries it when it is over and no stream's owner has anything of it.
// Thread: that of the transport.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/net/quic/channel.h"
#include "node/net/quic/engine.h"
#include "node/net/quic/outbox.h"
#include "node/net/quic/udp_socket.h"
#include "node/net/tcp/event_loop.h"

namespace aspen::net::quic {

class QuicTransport;
class UdpPort;

class Connection final : public tcp::Source, public EngineOwner {
 public:
  enum class Phase : std::uint8_t { resolving, shaking, open, over };

  // To be dialled. `key`: the only one that the other side may have, if any.
  Connection(QuicTransport& transport, std::string address, std::optional<PublicKey> key);
  // Of a caller.
  Connection(QuicTransport& transport, UdpPort& port, const ngtcp2_path& path);
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  [[nodiscard]] std::uint64_t key() const noexcept { return key_; }
  [[nodiscard]] Phase phase() const noexcept { return phase_; }
  [[nodiscard]] const std::string& peer_address() const noexcept { return peer_address_; }

  // ---- one that was dialled
  // Precondition: resolving.
  void dial(std::vector<tcp::SocketAddress> addresses);
  [[nodiscard]] std::unique_ptr<Stream> stream();

  // ---- one of a caller
  [[nodiscard]] bool called() const noexcept { return port_ != nullptr; }
  // The socket takes more again.
  void on_room();
  void accept(const Caller& caller, const ngtcp2_path& path);

  // A datagram for this connection; settle() follows when all are in.
  void receive(std::span<const std::uint8_t> datagram, const ngtcp2_path& path, Instant now);
  // Sends, tells and sets the clock after anything has happened.
  void settle();
  // Sends what there is to send.
  void flush();
  // Says that this side has closed, and ends.
  void close();

  // ---- for its channels
  // Its owner has read so much.
  void on_read(const Channel& channel, std::size_t bytes);
  // So much has come for nobody. From inside receive().
  void on_discarded(const Channel& channel, std::size_t bytes);
  void release(Channel& channel);

  // ---- as a source
  void on_events(std::uint32_t events) override;
  void on_later() override;
  void on_resolved(std::vector<tcp::SocketAddress> addresses) override;
  void on_alarm() override;

  // ---- for the engine
  [[nodiscard]] Channel* on_stream(std::int64_t stream) override;
  void on_bytes(Channel& channel, std::string_view bytes, bool last) override;
  void on_reset(Channel& channel) override;
  void on_acknowledged(Channel& channel, std::size_t bytes) override;
  void on_credit(Channel& channel) override;
  void on_closed(Channel& channel) override;
  void on_new_id(std::string_view id) override;
  void on_old_id(std::string_view id) override;

 private:
  // Datagrams that the socket had no room for.
  struct Held {
    std::vector<std::uint8_t> bytes;
    std::size_t datagram_bytes = 0;
    ngtcp2_path_storage path{};
  };

  [[nodiscard]] bool dialled() const noexcept { return port_ == nullptr; }
  [[nodiscard]] bool over() const noexcept { return phase_ == Phase::over; }
  void dial_next(int last_error);
  [[nodiscard]] bool dial_one(const tcp::SocketAddress& address);
  void on_shaken();
  [[nodiscard]] Channel& add_channel();
  // Those whose owners and whose other side have done with them.
  void drop_done_channels();
  [[nodiscard]] Channel* next_to_send(Engine::Offer& offer);
  [[nodiscard]] std::optional<Ending> fill_outbox();
  // Sends it, or keeps it until there is room.
  void depart(const Outbox::Batch& batch);
  void send_held();
  void say_farewell();
  void set_clock();
  void end(const Ending& ending);
  void break_off(const Error& error);
  void bury_if_left();

  QuicTransport& transport_;
  tcp::EventLoop& events_;
  const std::uint64_t key_;
  UdpPort* const port_;  // null: dialled
  UdpSocket socket_;     // of one that was dialled
  std::string peer_address_;
  const std::optional<PublicKey> expected_;
  Phase phase_ = Phase::resolving;
  std::vector<tcp::SocketAddress> addresses_;  // still to be tried, last first
  std::optional<std::size_t> began_;           // of a name: what DialledNames has given
  std::unique_ptr<Engine> engine_;
  std::vector<std::unique_ptr<Channel>> channels_;
  std::size_t next_channel_ = 0;  // that may send
  std::vector<Channel*> opened_;  // by the caller, and not handed on yet
  std::vector<Held> held_;
  bool nobody_there_ = false;  // the network says so
  bool buried_ = false;
  std::size_t read_bytes_ = 0;          // since the other side was last told
  Instant ends_at_ = Instant::never();  // unless somebody uses it until then
};

}  // namespace aspen::net::quic
