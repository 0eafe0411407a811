// A stream that gives the bytes of an input, a few at a time, and takes none.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "node/port/transport.h"

namespace aspen::fuzz {

class Pieces final : public Stream {
 public:
  Pieces(std::string_view bytes, std::size_t piece_bytes)
      : rest_(bytes), piece_bytes_(piece_bytes) {}

  void set_sink(StreamSink* /*sink*/) override {}
  Result<std::size_t> read(std::span<char> space) override {
    const std::size_t count = std::min({space.size(), piece_bytes_, rest_.size()});
    std::copy_n(rest_.begin(), count, space.begin());
    rest_.remove_prefix(count);
    return count;
  }
  Result<std::size_t> write(std::span<const std::string_view> /*parts*/) override { return 0; }
  [[nodiscard]] std::string peer_address() const override { return "peer:1"; }

 private:
  std::string_view rest_;
  const std::size_t piece_bytes_;
};

}  // namespace aspen::fuzz
