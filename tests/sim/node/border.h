// The border between a replica and what surrounds it, at two of its ports: what it writes to its
// log, and what it says to its peers. Nothing may be said that a loss of power could take back.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/port/log_store.h"
#include "node/replica/peers.h"
#include "node/storage/snapshot/message.h"
#include "tests/sim/promises.h"

namespace aspen::sim::node {

// Notes what of a log is durable.
class WatchedLog final : public LogStore {
 public:
  // `disk` outlives it.
  WatchedLog(std::shared_ptr<LogStore> log, OnDisk& disk);

  [[nodiscard]] const LogRecovered& recovered() const override { return log_->recovered(); }
  [[nodiscard]] Result<void> append(const LogBatch& batch) override;
  void sync(std::function<void(Result<void>)> done) override;
  [[nodiscard]] Result<std::vector<Entry>> read(Index lo, Index hi,
                                                std::uint64_t bytes_max) const override {
    return log_->read(lo, hi, bytes_max);
  }
  [[nodiscard]] Result<void> purge(Index through) override { return log_->purge(through); }
  [[nodiscard]] std::optional<LogDamage> damage() const override { return log_->damage(); }
  [[nodiscard]] Index purge_for(std::uint64_t bytes_max) const override {
    return log_->purge_for(bytes_max);
  }
  [[nodiscard]] Index last() const override { return log_->last(); }
  [[nodiscard]] std::uint64_t size_bytes() const override { return log_->size_bytes(); }
  [[nodiscard]] std::uint64_t room_bytes() const override { return log_->room_bytes(); }
  [[nodiscard]] bool lacks_room() const override { return log_->lacks_room(); }
  [[nodiscard]] LogSpace space() const override { return log_->space(); }
  void limit_spares(SpareSegments limit) override { log_->limit_spares(limit); }

 private:
  std::shared_ptr<LogStore> log_;
  OnDisk& disk_;
  OnDisk written_;  // durable with the next sync
};

// Hears each word to a peer before it leaves.
class WatchedPeers final : public replica::Peers {
 public:
  struct Heard {
    std::function<void(NodeId to, const raft::Message& message)> raft;
    std::function<void(NodeId to, const snapshot::Message& message)> snapshot;
  };
  // `peers` outlives it.
  WatchedPeers(replica::Peers& peers, Heard heard) : peers_(peers), heard_(std::move(heard)) {}

  void cast(std::vector<replica::OutgoingCast> casts) override;
  void transfer(replica::OutgoingCast cast) override;
  void set_members(ClusterId cluster, const PeerId& self, const Config& config) override {
    peers_.set_members(cluster, self, config);
  }
  void probe(const std::string& address, Duration timeout,
             std::function<void(Result<wire::ProbeReply>)> done) override {
    peers_.probe(address, timeout, std::move(done));
  }
  void assign(const std::string& address, const wire::Assign& assign, Duration timeout,
              std::function<void(Result<void>)> done) override {
    peers_.assign(address, assign, timeout, std::move(done));
  }

 private:
  replica::Peers& peers_;
  const Heard heard_;
};

}  // namespace aspen::sim::node
