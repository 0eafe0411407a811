#include "tests/sim/sites/link.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "node/base/assert.h"
#include "node/wire/etcd_names.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

using Got = client::WatchStream::Got;

client::Outcome<void> lost(client::Conclusion conclusion, rpc::StatusCode status,
                           const std::string& endpoint) {
  return tl::unexpected(client::Failure{conclusion, rpc::code_name(status), endpoint, Code::ok,
                                        static_cast<int>(status)});
}

client::Outcome<void> outcome_of(const rpc::Status& status, const std::string& endpoint) {
  if (status.code == rpc::StatusCode::ok) return {};
  const std::map<std::string, std::string> trailers(status.metadata.begin(), status.metadata.end());
  Code code = Code::ok;
  while (to_string(code) != trailers.at(wire::code_metadata))
    code = static_cast<Code>(static_cast<int>(code) + 1);
  return tl::unexpected(client::Failure{
      outcome_unknown(code) ? client::Conclusion::unknown : client::Conclusion::refused,
      status.text, endpoint, code, static_cast<int>(status.code), status.reason});
}

class LinkedWatch final : public client::WatchStream {
 public:
  LinkedWatch(std::shared_ptr<Exchange> exchange, std::string server)
      : exchange_(std::move(exchange)), server_(std::move(server)) {}
  ~LinkedWatch() override { exchange_->cancel(); }

  [[nodiscard]] const std::string& server() const noexcept override { return server_; }
  Got next(const std::stop_token& stop, client::SystemTime by,
           etcdserverpb::WatchResponse& response) override {
    return exchange_->receive(response, by, stop);
  }
  void ask_progress() override {
    etcdserverpb::WatchRequest request;
    request.mutable_progress_request();
    exchange_->send(request);
  }
  client::Failure end() override { return exchange_->status().error(); }

 private:
  const std::shared_ptr<Exchange> exchange_;
  const std::string server_;
};

}  // namespace

void Exchange::carry(Time& arrival, std::function<void()> arrive) {
  Time delay = world_.dice.exponential(from_ == to_.site ? 200 : world_.site_delay);
  if (world_.faulty && world_.dice.ppm(200)) delay += world_.dice.below(world_.delay_max);
  arrival = std::max(arrival, world_.now() + delay + 1);
  world_.sim().schedule(Instant() + to_duration(arrival), [this, self = shared_from_this(),
                                                           arrive = std::move(arrive)] {
    if (world_.is_cut(from_, to_.site) || (world_.faulty && world_.dice.ppm(500))) break_off();
    if (!broken_) arrive();
  });
}

void Exchange::send(const client::Transport::Message& request) {
  carry(request_arrival_, [this, path = client::method_path(request),
                           text = request.SerializeAsString()] { serve(path, text); });
}

void Exchange::serve(const std::string& path, const std::string& request) {
  if (to_.router() == nullptr) return break_off();
  rpc::Route& route = *to_.router()->find(path);
  const bool streams = route.operation.shape == pipeline::Shape::bidi;
  if (streams) requests_.push_back(request);
  if (wanted_ && call_ != nullptr) read_next();
  if (std::exchange(started_, true)) return;
  to_.exchanges.push_back(shared_from_this());
  call_ = &rpc::Call::start({route, *this, to_},
                            {.requires_leader = route.operation.service == pipeline::watch_service},
                            streams ? "" : request);
}

void Exchange::read_next() {
  wanted_ = requests_.empty();
  if (wanted_) return;
  call_->on_request(requests_.front());
  requests_.pop_front();
}

void Exchange::respond(rpc::MessageView message) {
  std::string text;
  for (const Bytes& part : message) text += part.view();
  carry(response_arrival_, [this, text] {
    responses_.push_back(text);
    world_.threads.notify(this);
  });
}

void Exchange::write(rpc::MessageView message) {
  respond(message);
  call_->on_written();
}

void Exchange::finish(const rpc::Status& status, std::optional<rpc::MessageView> response) {
  if (response) respond(*response);
  carry(response_arrival_, [this, outcome = outcome_of(status, to_.name)] {
    end_ = outcome;
    world_.threads.notify(this);
  });
  detach();
}

void Exchange::detach() {
  if (call_ != nullptr) std::exchange(call_, nullptr)->on_detached();
  std::erase(to_.exchanges, shared_from_this());
}

void Exchange::cancel() {
  if (!end_) carry(request_arrival_, [this] { detach(); });
}

void Exchange::break_off() {
  if (std::exchange(broken_, true)) return;
  world_.after(world_.dice.exponential(50 * millisecond), [this, self = shared_from_this()] {
    const auto conclusion =
        started_ ? client::Conclusion::unknown : client::Conclusion::unreachable;
    if (!end_) end_ = lost(conclusion, rpc::StatusCode::unavailable, to_.name);
    world_.threads.notify(this);
  });
  detach();
}

Got Exchange::receive(client::Transport::Message& response, client::SystemTime by,
                      const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { world_.threads.notify(this); });
  const Instant deadline = world_.sim().now() + (by - std::chrono::system_clock::now());
  while (responses_.empty()) {
    if (end_ || stop.stop_requested()) return Got::end;
    if (!world_.threads.wait(this, deadline)) return Got::nothing_yet;
  }
  const bool parsed = response.ParseFromString(responses_.front());
  ASPEN_ASSERT(parsed);
  responses_.pop_front();
  return Got::answer;
}

client::Outcome<void> Exchange::status() const {
  return end_.value_or(
      lost(client::Conclusion::unknown, rpc::StatusCode::deadline_exceeded, to_.name));
}

std::shared_ptr<Exchange> Link::open(const std::string& endpoint, const Message& request) {
  auto exchange = std::make_shared<Exchange>(
      world_, site_, *std::ranges::find(world_.machines, endpoint, &Machine::name));
  exchange->send(request);
  return exchange;
}

client::Outcome<void> Link::call(const std::string& endpoint, const Message& request,
                                 Message& response, client::SystemTime by) {
  const auto exchange = open(endpoint, request);
  const Got got = exchange->receive(response, by);
  exchange->cancel();
  return got == Got::answer ? client::Outcome<void>() : exchange->status();
}

std::unique_ptr<client::WatchStream> Link::watch(const std::string& endpoint,
                                                 const etcdserverpb::WatchCreateRequest& range) {
  etcdserverpb::WatchRequest request;
  *request.mutable_create_request() = range;
  return std::make_unique<LinkedWatch>(open(endpoint, request), endpoint);
}

client::Outcome<etcdserverpb::SnapshotResponse> Link::snapshot(
    const std::string& endpoint, const client::Client::TakePiece& take) {
  const auto exchange = open(endpoint, etcdserverpb::SnapshotRequest());
  const auto by = std::chrono::system_clock::now() + std::chrono::minutes(1);
  etcdserverpb::SnapshotResponse piece;
  while (exchange->receive(piece, by) == Got::answer &&
         take(piece.blob(), piece.remaining_bytes())) {
  }
  exchange->cancel();
  return exchange->status().map([&piece] { return piece; });
}

}  // namespace aspen::sim::sites
