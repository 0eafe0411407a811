#include "node/net/quic/dual_transport.h"

#include <utility>

#include "node/base/assert.h"
#include "node/net/tcp/address.h"

namespace aspen::net::quic {

namespace {

constexpr int free_ports_tried_max = 16;

class BothListeners final : public Listener {
 public:
  BothListeners(std::unique_ptr<Listener> tcp, std::unique_ptr<Listener> quic)
      : tcp_(std::move(tcp)), quic_(std::move(quic)) {}
  [[nodiscard]] std::string address() const override { return tcp_->address(); }

 private:
  std::unique_ptr<Listener> tcp_;
  std::unique_ptr<Listener> quic_;
};

//   one of the two, or both -> chosen
class DualStream final : public Stream, public StreamSink, public tcp::Source {
 public:
  DualStream(tcp::EventLoop& events, Transport& tcp, std::string address)
      : events_(events),
        key_(events.add(*this)),
        tcp_transport_(tcp),
        address_(std::move(address)) {}
  ~DualStream() override { events_.remove(key_); }
  DualStream(const DualStream&) = delete;
  DualStream& operator=(const DualStream&) = delete;

  void begin(std::unique_ptr<Stream> quic, Duration head_start) {
    events_.set_alarm(key_, tcp::EventLoop::now() + head_start);
    quic_ = std::move(quic);
    quic_->set_sink(this);
  }

  void set_sink(StreamSink* sink) override {
    sink_ = sink;
    if (sink != nullptr) events_.call_later(key_);
  }
  [[nodiscard]] Result<std::size_t> read(std::span<char> space) override {
    look_at_quic();
    if (error_.code != Code::ok) return tl::unexpected(error_);
    if (chosen_ != nullptr) return chosen_->read(space);
    if (tcp_ == nullptr) return std::size_t{0};
    return settle(tcp_->read(space));
  }
  [[nodiscard]] Result<std::size_t> write(std::span<const std::string_view> parts) override {
    look_at_quic();
    if (error_.code != Code::ok) return tl::unexpected(error_);
    if (chosen_ != nullptr) return chosen_->write(parts);
    if (tcp_ == nullptr) return std::size_t{0};
    return settle(tcp_->write(parts));
  }
  [[nodiscard]] std::string peer_address() const override { return address_; }
  [[nodiscard]] const StreamIdentity* identity() const override {
    return chosen_ == nullptr ? nullptr : chosen_->identity();
  }
  [[nodiscard]] StreamKind kind() const override {
    return chosen_ == nullptr ? StreamKind::quic : chosen_->kind();
  }

  void on_ready() override { tell(); }
  void on_later() override { tell(); }
  void on_alarm() override {
    look_at_quic();
    if (chosen_ == nullptr && error_.code == Code::ok) dial_tcp();
  }

 private:
  void tell() {
    look_at_quic();
    // Last: the sink may close this stream.
    if (sink_ != nullptr) sink_->on_ready();
  }

  void choose(Stream& stream) {
    chosen_ = &stream;
    events_.set_alarm(key_, Instant::never());
    (chosen_ == quic_.get() ? tcp_ : quic_).reset();
  }

  // Chooses it when it is open, and gives it up when nobody answers.
  void look_at_quic() {
    if (chosen_ != nullptr || quic_ == nullptr) return;
    if (quic_->identity() != nullptr) return choose(*quic_);
    char none = 0;
    const Result<std::size_t> got = quic_->read({&none, 1});
    if (got) return;
    const bool silent = got.error().code == Code::unavailable;
    if (!silent) {
      error_ = got.error();
      return;
    }
    quic_.reset();
    if (tcp_error_.code != Code::ok) error_ = tcp_error_;
    if (tcp_ == nullptr && error_.code == Code::ok) dial_tcp();
  }

  void dial_tcp() {
    if (tcp_ != nullptr || tcp_error_.code != Code::ok) return;
    events_.set_alarm(key_, Instant::never());
    Result<std::unique_ptr<Stream>> dialled = tcp_transport_.connect(address_);
    if (!dialled) return give_up_tcp(dialled.error());
    tcp_ = std::move(*dialled);
    tcp_->set_sink(this);
  }

  void give_up_tcp(const Error& error) {
    tcp_.reset();
    tcp_error_ = error;
    if (quic_ == nullptr) error_ = error;
  }

  // What TCP has said before anything was chosen.
  Result<std::size_t> settle(Result<std::size_t> moved) {
    if (moved && *moved > 0) choose(*tcp_);
    if (moved) return moved;
    give_up_tcp(moved.error());
    if (error_.code != Code::ok) return tl::unexpected(error_);
    return std::size_t{0};
  }

  tcp::EventLoop& events_;
  const std::uint64_t key_;
  Transport& tcp_transport_;
  const std::string address_;
  StreamSink* sink_ = nullptr;
  std::unique_ptr<Stream> quic_;
  std::unique_ptr<Stream> tcp_;
  Stream* chosen_ = nullptr;
  Error tcp_error_;  // while QUIC may still answer
  Error error_;
};

}  // namespace

Result<std::unique_ptr<Listener>> DualTransport::listen(const std::string& address,
                                                        ListenerSink& sink) {
  const Result<tcp::HostPort> parts = tcp::split_address(address);
  if (!parts) return tl::unexpected(parts.error());
  const int tries = parts->port == "0" ? free_ports_tried_max : 1;
  Result<std::unique_ptr<Listener>> quic =
      fail(Code::unavailable, "listen: no port is free for both TCP and UDP");
  for (int i = 0; i < tries && !quic; ++i) {
    Result<std::unique_ptr<Listener>> tcp = tcp_.listen(address, sink);
    if (!tcp) return tcp;
    quic = quic_.listen((*tcp)->address(), sink);
    if (quic) return std::make_unique<BothListeners>(std::move(*tcp), std::move(*quic));
  }
  return quic;
}

Result<std::unique_ptr<Stream>> DualTransport::connect(const std::string& address) {
  Result<std::unique_ptr<Stream>> quic = quic_.connect(address);
  if (!quic) return quic;
  auto stream = std::make_unique<DualStream>(events_, tcp_, address);
  stream->begin(std::move(*quic), head_start_);
  return stream;
}

}  // namespace aspen::net::quic
