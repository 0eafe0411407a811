// One stream of etcdserverpb.Maintenance.Snapshot: the node's snapshot file in pieces, each sent
// when the client has taken the one before.
//
// Owner: the call. Thread: any; pieces are read from the disk in the background. Bound:
// limits::snapshot_clients_max streams at a time, one piece of limits::snapshot_chunk_bytes in
// each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/services/handler.h"
#include "node/platform/posix/background_thread.h"
#include "node/wire/snapshot_request.h"

namespace aspen::services {

class SnapshotStream final : public rpc::StreamHandler,
                             public std::enable_shared_from_this<SnapshotStream> {
 public:
  // It gives its share of `limit` back when it closes.
  SnapshotStream(CallPtr call, std::string_view request,
                 platform::posix::BackgroundThread& background, StreamLimit& limit)
      : call_(std::move(call)),
        wants_aspen_format_(request == wire::aspen_snapshot_request),
        background_(background),
        limit_(limit) {}

  void on_open() override;
  void on_sent() override;
  void on_closed(const Error& why) override;

 private:
  void on_opened(pipeline::Reply<pipeline::SnapshotResult>& opened);
  void prepare();
  void send_next();
  // The next piece, as a message; empty behind the last.
  [[nodiscard]] Result<Bytes> next_message();

  const CallPtr call_;
  const bool wants_aspen_format_;
  platform::posix::BackgroundThread& background_;
  StreamLimit& limit_;

  std::mutex mutex_;  // of `closed_`
  bool closed_ = false;

  // Set when the snapshot is opened, then used only by the background thread.
  pipeline::Header header_;
  std::shared_ptr<pipeline::SnapshotReader> reader_;
  std::uint64_t left_bytes_ = 0;
  std::string piece_;  // read, and sent up to offset_
  std::size_t offset_ = 0;
};

}  // namespace aspen::services
