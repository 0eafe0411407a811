// Writes etcd's WAL format, for tests of its reader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/bytes.h"
#include "node/storage/etcd_files/wal_reader.h"

namespace aspen::etcd_files {

class WalSample {
 public:
  WalSample() { begin_file().snapshot(0, 0); }

  WalSample& record(std::uint64_t type, std::string_view data) {
    crc_ = crc32c(crc_, data);
    Writer frame;
    frame.u8(0x08).varint(type).u8(0x10).varint(crc_).u8(0x1a).bytes(data);
    const std::uint64_t padding = (8 - frame.size() % 8) % 8;
    text_ += Writer().u64(frame.size() | (padding == 0 ? 0 : (0x80U | padding) << 56U)).view();
    text_.append(frame.view()).append(padding, '\0');
    return *this;
  }
  // Of member 7 in cluster 9.
  WalSample& begin_file() { return record(4, "").record(1, "\x08\x07\x10\x09"); }
  WalSample& entry(std::uint64_t term, std::uint64_t index, std::string_view data = "") {
    return record(
        2, Writer().u8(0x10).varint(term).u8(0x18).varint(index).u8(0x22).bytes(data).view());
  }
  WalSample& commit(std::uint64_t index) {
    return record(3, Writer().u8(0x18).varint(index).view());
  }
  WalSample& snapshot(std::uint64_t term, std::uint64_t index) {
    return record(5, Writer().u8(0x08).varint(index).u8(0x10).varint(term).view());
  }
  // The file so far. The CRC chain goes on.
  [[nodiscard]] std::string take() { return std::exchange(text_, {}); }

 private:
  std::uint32_t crc_ = 0;
  std::string text_;
};

}  // namespace aspen::etcd_files
