// Reads a checkpoint as a snapshot of etcd, for `etcdctl snapshot save`.
//
// Owner: the stream. Thread: one at a time; calls block on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "node/api/pipeline/requests.h"
#include "node/port/state_store.h"
#include "node/replica/snapshots/checkpoint.h"
#include "node/storage/etcd_files/export.h"

namespace aspen {

class EtcdSnapshotReader final : public pipeline::SnapshotReader {
 public:
  // `store` outlives this object.
  EtcdSnapshotReader(const StateStore& store, std::shared_ptr<const replica::Checkpoint> checkpoint)
      : store_(store), checkpoint_(std::move(checkpoint)) {}

  [[nodiscard]] Result<bool> prepare() override {
    if (export_ == nullptr) {
      auto view = store_.view_checkpoint(checkpoint_->directory());
      if (!view) return tl::unexpected(view.error());
      view_ = std::move(*view);
      export_ = std::make_unique<etcd_files::EtcdExport>(*view_);
    }
    return export_->measure();
  }
  [[nodiscard]] std::uint64_t size_bytes() const override { return export_->size_bytes(); }
  [[nodiscard]] Result<std::string> next() override { return export_->next(); }

 private:
  const StateStore& store_;
  const std::shared_ptr<const replica::Checkpoint> checkpoint_;
  std::unique_ptr<StateView> view_;
  std::unique_ptr<etcd_files::EtcdExport> export_;
};

}  // namespace aspen
