// One stream to a ractor node: frames in and out, the handshake, when it was heard last, the actors
// of the other side and the calls to them. What frames mean is its Node's business.
//
//   greeting -> open -> over
//
// Owner: Node; its thread. Bounds: frame_reader.h, peer_actors.h; the Node looks at queued_bytes().
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/actors/links/link_stream.h"
#include "node/actors/ractor/election.h"
#include "node/actors/ractor/frame_reader.h"
#include "node/actors/ractor/handshake.h"
#include "node/actors/ractor/peer_actors.h"
#include "node/actors/runtime/responder.h"
#include "node/base/time.h"
#include "node/port/transport.h"

namespace aspen::ractor {

class Session;

class SessionOwner {
 public:
  // Called from the wait of the poller.
  virtual void on_session_ready(Session& session) = 0;

 protected:
  ~SessionOwner() = default;
};

// A call to an actor of the other side.
struct OpenCall {
  std::uint64_t to = 0;
  Instant deadline;
  actor::Responder<std::string> responder;
};

class Session final : public StreamSink {
 public:
  enum class Phase : std::uint8_t { greeting, open, over };

  struct Start {
    SessionNumber number = 0;
    std::string address;  // as it was dialled, or the caller's
    std::unique_ptr<Stream> stream;
    HandshakeSetup handshake;
    Instant now;
  };
  // A dialler begins its handshake.
  Session(Start start, SessionOwner& owner);

  void on_ready() override { owner_.on_session_ready(*this); }

  [[nodiscard]] SessionNumber number() const noexcept { return number_; }
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  [[nodiscard]] Phase phase() const noexcept { return phase_; }
  [[nodiscard]] bool is_open() const noexcept { return phase_ == Phase::open; }
  [[nodiscard]] Handshake& handshake() noexcept { return handshake_; }
  [[nodiscard]] const Handshake& handshake() const noexcept { return handshake_; }
  [[nodiscard]] const NodeName& peer() const noexcept { return handshake_.peer(); }
  [[nodiscard]] Candidate candidate() const noexcept {
    return {number_, handshake_.role(), handshake_.connection()};
  }

  // Precondition: the handshake is proven.
  void open(std::size_t body_bytes_max) noexcept;
  // Closes the stream at once.
  void end() noexcept;

  // As those of FrameReader.
  [[nodiscard]] Result<cluster::Framing::Filled> fill(Instant now);
  [[nodiscard]] Result<std::optional<std::string_view>> front() const noexcept {
    return frames_.reader.front();
  }
  void pop(Instant now) noexcept;

  template <class M>
  void send(const M& message) {
    append_frame(message, frames_.out);
  }
  // For the handshake, which appends its frames itself.
  [[nodiscard]] std::string& out() noexcept { return frames_.out; }
  [[nodiscard]] std::size_t queued_bytes() const noexcept { return frames_.left(); }
  // After a write that was not taken whole, nothing is tried before the stream tells of room.
  [[nodiscard]] bool wants_flush() const noexcept { return stream_.wants_flush(); }
  void unblock() noexcept { stream_.unblock(); }
  // False if the stream has broken: a read tells how.
  [[nodiscard]] bool flush(Instant now);

  [[nodiscard]] Instant began() const noexcept { return began_; }
  // Nothing was heard, a frame did not end, or nothing of what is queued was taken for so long.
  [[nodiscard]] bool silent(Instant now, Duration longest) const noexcept;
  // The other side could not be heard for so long, whatever it has sent.
  void excuse(Duration away) noexcept { stream_.excuse(away); }

  // Answers those calls that `picked` chooses.
  template <class F>
  void fail_calls(const Error& error, F picked) {
    for (auto call = calls.begin(); call != calls.end();) {
      if (!picked(call->second)) {
        ++call;
        continue;
      }
      call->second.responder.fail(error);
      call = calls.erase(call);
    }
  }

  PeerActors actors;
  std::map<std::uint64_t, OpenCall> calls;  // by tag
  std::uint64_t last_tag = 0;
  // The owner's marks.
  bool readable = false;
  bool stalled = false;  // its first frame waits for an actor with a full mailbox
  bool synced = false;   // the other side has told all that it had to tell at first
  Instant next_ping;

 private:
  struct Frames final : cluster::Framing {
    explicit Frames(std::size_t body_bytes_max) : reader(body_bytes_max) {}
    [[nodiscard]] Result<Filled> fill(Stream& stream) override { return reader.fill(stream); }
    [[nodiscard]] bool amid_frame() const noexcept override { return !reader.empty(); }
    [[nodiscard]] Result<std::size_t> flush(Stream& stream) override;
    [[nodiscard]] bool queued() const noexcept override { return left() > 0; }
    [[nodiscard]] std::size_t left() const noexcept { return out.size() - taken; }

    FrameReader reader;
    std::string out;
    std::size_t taken = 0;  // of out, by the stream
  };

  SessionNumber number_;
  std::string address_;
  SessionOwner& owner_;
  Handshake handshake_;
  Phase phase_ = Phase::greeting;
  Frames frames_;
  cluster::LinkStream stream_;
  Instant began_;
};

}  // namespace aspen::ractor
