// One stream of etcdserverpb.Maintenance.Snapshot: the node's snapshot file in pieces, each sent
// when the client has taken the one before.
//
// Owner: the stream's server. Thread: any; pieces are read from the disk in the background. Bound:
// limits::snapshot_clients_max streams at a time, one piece of limits::snapshot_chunk_bytes in
// each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "node/api/pipeline/service.h"
#include "node/api/pipeline/stream.h"
#include "node/api/services/background.h"
#include "node/api/services/messages.h"

namespace aspen::services {

class SnapshotStream final : public pipeline::StreamHandler,
                             public std::enable_shared_from_this<SnapshotStream> {
 public:
  // All outlive the stream.
  struct Ports {
    pipeline::Service& service;
    Background& background;
    Places& places;
  };
  SnapshotStream(const Ports& ports, std::shared_ptr<pipeline::Stream> stream)
      : ports_(ports), stream_(std::move(stream)) {}

  void on_open() override;
  void on_sent(std::size_t size_bytes) override;
  void on_closed(const Error& why) override;

 private:
  void on_opened(Result<pipeline::Reply<pipeline::SnapshotResult>>&& opened);
  void send_next();
  // The next piece, as a message; empty behind the last.
  [[nodiscard]] Result<Bytes> next_message();

  const Ports ports_;
  const std::shared_ptr<pipeline::Stream> stream_;
  bool has_place_ = false;

  std::mutex mutex_;  // of `closed_`
  bool closed_ = false;

  // Of the gateway's answer, and then of the background alone.
  pipeline::Header header_;
  std::shared_ptr<pipeline::SnapshotReader> reader_;
  std::uint64_t left_bytes_ = 0;
  std::string piece_;  // read, and sent up to offset_
  std::size_t offset_ = 0;
};

}  // namespace aspen::services
