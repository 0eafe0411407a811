// Where RocksDB begins to look for the place of a new row in its memory: at the last row of the
// same table (the first byte), as rows of one table are often written in order.
//
// Not while a range is erased: this version of RocksDB gives the same hint to its list of erased
// ranges, and damages both.
//
// Owner: RocksDB and the state store. Thread: the writer.
#pragma once

#include <rocksdb/slice.h>
#include <rocksdb/slice_transform.h>

namespace aspen::storage::rocksdb {

class InsertHints final : public ::rocksdb::SliceTransform {
 public:
  void use(bool used) noexcept { used_ = used; }

  [[nodiscard]] const char* Name() const override { return "aspen.table"; }
  [[nodiscard]] ::rocksdb::Slice Transform(const ::rocksdb::Slice& row) const override {
    return {row.data(), 1};
  }
  [[nodiscard]] bool InDomain(const ::rocksdb::Slice& row) const override {
    return used_ && !row.empty();
  }

 private:
  bool used_ = true;
};

}  // namespace aspen::storage::rocksdb
