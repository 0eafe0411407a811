// One QUIC connection as ngtcp2 and GnuTLS run it: datagrams in and out, timers, streams, the
// handshake and the words for its end. It owns no socket, reads no clock and buffers nothing that
// is sent: a stream's bytes stay where they are until they are acknowledged.
//
//   shaking -> open -> over
//       \______________/
//
// Owner: a Connection. Thread: that of the transport. The owner is told only from inside receive(),
// write() and on_time(), and must not call the engine from there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/net/quic/credentials.h"
#include "node/net/quic/ngtcp2.h"
#include "node/net/quic/options.h"
#include "node/port/authenticator.h"
#include "node/port/transport.h"

namespace aspen::net::quic {

class Channel;

class EngineOwner {
 public:
  // The other side has opened a stream: gives what it is known as from now on.
  [[nodiscard]] virtual Channel* on_stream(std::int64_t stream) = 0;
  // `last`: nothing follows.
  virtual void on_bytes(Channel& channel, std::string_view bytes, bool last) = 0;
  // The other side sends no more of it, though not all has come.
  virtual void on_reset(Channel& channel) = 0;
  virtual void on_acknowledged(Channel& channel, std::size_t bytes) = 0;
  // The other side takes more of this stream than it did.
  virtual void on_credit(Channel& channel) = 0;
  // Both directions have ended and all is acknowledged: the stream is not known any more.
  virtual void on_closed(Channel& channel) = 0;
  // Datagrams for this connection bear this id, or bear it no longer.
  virtual void on_new_id(std::string_view id) = 0;
  virtual void on_old_id(std::string_view id) = 0;

 protected:
  ~EngineOwner() = default;
};

// What a server knows of a client that calls.
struct Caller {
  ngtcp2_pkt_hd header{};
  ngtcp2_cid original_id{};  // before a Retry; the header's own without one
  bool retried = false;      // its address is proved
};

// Why a connection has ended.
struct Ending {
  Error error;
  bool silent = false;  // the other side knows, or is not to be told
};

class Engine {
 public:
  struct Parts {
    EngineOwner& owner;
    std::shared_ptr<const Credentials> credentials;
    const Digest& reset_secret;
    const QuicOptions& options;
    Instant now;
  };
  // Null if there is no memory. `path` is copied.
  [[nodiscard]] static std::unique_ptr<Engine> dial(const Parts& parts, const ngtcp2_path& path,
                                                    const std::optional<PublicKey>& expected);
  [[nodiscard]] static std::unique_ptr<Engine> accept(const Parts& parts, const ngtcp2_path& path,
                                                      const Caller& caller);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  [[nodiscard]] bool open() const noexcept { return shaken_; }
  [[nodiscard]] std::optional<Ending> receive(std::span<const std::uint8_t> datagram,
                                              const ngtcp2_path& path, Instant now);
  [[nodiscard]] Instant expiry() const noexcept;
  [[nodiscard]] std::optional<Ending> on_time(Instant now);
  // Precondition: open. Ends it if `current` are new to it, and revoke the other side.
  [[nodiscard]] std::optional<Ending> end_if_revoked(
      const std::shared_ptr<const Credentials>& current);

  // Of one stream, for the next datagram.
  struct Offer {
    std::int64_t stream = -1;  // none
    std::span<const ngtcp2_vec> bytes;
    bool last = false;
  };
  enum class Fate : std::uint8_t {
    left,     // none of the offer was taken
    taken,    // as much as `taken` says, and the end if that was all
    blocked,  // the other side takes no more of the stream for now
    refused,  // ... and never will
  };
  struct Written {
    std::size_t datagram_bytes = 0;  // 0: nothing may or need leave now
    Fate fate = Fate::left;
    std::size_t taken = 0;
    std::optional<Ending> ending;
  };
  [[nodiscard]] Written write(std::span<std::uint8_t> space, const Offer& offer, Instant now);
  // Where the last datagram written has to go.
  [[nodiscard]] const ngtcp2_path& path() const noexcept { return path_.path; }
  // The last datagram, which says why the connection ends. 0: there is nobody to tell.
  [[nodiscard]] std::size_t write_farewell(std::span<std::uint8_t> space, Instant now);

  // Precondition: open. Gives the stream's number; -1 if the other side allows none.
  [[nodiscard]] std::int64_t open_stream(Channel& channel);
  // So many bytes of a stream were read by its owner, or thrown away: as many more may come.
  void extend(std::int64_t stream, std::size_t bytes);
  // Whatever else comes of the stream is thrown away, and the other side is told to stop.
  void stop_reading(std::int64_t stream);
  // Precondition: open. `stream` is known.
  [[nodiscard]] std::unique_ptr<StreamIdentity> identity(std::int64_t stream) const;

 private:
  struct Calls;
  Engine(const Parts& parts, Role role);
  [[nodiscard]] ngtcp2_tstamp timestamp(Instant now) noexcept;
  [[nodiscard]] int judge_peer();
  [[nodiscard]] Ending ending_of(int error);
  [[nodiscard]] Ending ending_by_peer();
  [[nodiscard]] Ending refused_handshake();

  EngineOwner& owner_;
  const std::shared_ptr<const Credentials> credentials_;
  std::shared_ptr<const Credentials> checked_by_ = credentials_;  // last, for a revocation
  const Digest& reset_secret_;
  const Role role_;
  std::optional<PublicKey> expected_;
  ngtcp2_crypto_conn_ref reference_{};
  SessionPtr session_;
  struct Deleted {
    void operator()(ngtcp2_conn* connection) const noexcept { ::ngtcp2_conn_del(connection); }
  };
  std::unique_ptr<ngtcp2_conn, Deleted> connection_;
  ngtcp2_path_storage path_{};
  ngtcp2::CloseError farewell_{};
  Instant latest_;  // that ngtcp2 has been told
  std::optional<Shown> shown_;
  std::optional<Refused> refused_;
  bool shaken_ = false;
  bool reset_ = false;  // the other side does not know the connection any more
};

// A connection's id, new and random.
[[nodiscard]] ngtcp2_cid random_id();
[[nodiscard]] inline std::string_view view(const ngtcp2_cid& id) noexcept {
  return {reinterpret_cast<const char*>(id.data), id.datalen};
}

}  // namespace aspen::net::quic
