// The network between the programs of one site and all members. It delays calls, and breaks them
// before or after they take effect.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "node/api/rpc/call.h"
#include "node/client/transport.h"
#include "tests/sim/simulation.h"

namespace aspen::sim::sites {

class Machine;
struct World;

// One call, with both its ends.
class Exchange final : public rpc::CallTransport, public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(World& world, std::size_t from, Machine& to) : world_(world), from_(from), to_(to) {}

  // The first request starts the call.
  void send(const client::Transport::Message& request);
  [[nodiscard]] client::WatchStream::Got receive(client::Transport::Message& response,
                                                 client::SystemTime by,
                                                 const std::stop_token& stop = {});
  // A timeout unless the call has ended.
  [[nodiscard]] client::Outcome<void> status() const;
  void cancel();
  void break_off();

 private:
  void read_next() override;
  void write(rpc::MessageView message) override;
  void write_part(rpc::MessageView, std::size_t) override { ASPEN_UNREACHABLE(); }
  void finish(const rpc::Status& status, std::optional<rpc::MessageView> response) override;

  // Keeps the order of one direction.
  void carry(Time& arrival, std::function<void()> arrive);
  void serve(const std::string& path, const std::string& request);
  void respond(rpc::MessageView message);
  void detach();

  World& world_;
  const std::size_t from_;
  Machine& to_;
  Time request_arrival_ = 0;
  Time response_arrival_ = 0;
  bool broken_ = false;
  bool started_ = false;
  bool wanted_ = false;  // the call waits for a request
  rpc::Call* call_ = nullptr;
  std::deque<std::string> requests_;
  std::deque<std::string> responses_;
  std::optional<client::Outcome<void>> end_;
};

class Link final : public client::Transport {
 public:
  Link(World& world, std::size_t site) : world_(world), site_(site) {}

  client::Outcome<void> call(const std::string& endpoint, const Message& request, Message& response,
                             client::SystemTime by) override;
  std::unique_ptr<client::WatchStream> watch(
      const std::string& endpoint, const etcdserverpb::WatchCreateRequest& range) override;
  client::Outcome<etcdserverpb::SnapshotResponse> snapshot(
      const std::string& endpoint, const client::Client::TakePiece& take) override;

 private:
  [[nodiscard]] std::shared_ptr<Exchange> open(const std::string& endpoint, const Message& request);

  World& world_;
  const std::size_t site_;
};

}  // namespace aspen::sim::sites
