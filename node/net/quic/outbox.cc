#include "node/net/quic/outbox.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::net::quic {

void Outbox::begin_at(std::size_t from, std::size_t bytes, const ngtcp2_path& path) noexcept {
  begin_ = from;
  end_ = from + bytes;
  datagram_bytes_ = bytes;
  path_ = 1 - path_;
  ::ngtcp2_path_storage_init(&paths_[path_], path.local.addr, path.local.addrlen, path.remote.addr,
                             path.remote.addrlen, nullptr);
}

std::optional<Outbox::Batch> Outbox::add(std::size_t bytes, const ngtcp2_path& path) noexcept {
  ASPEN_ASSERT(bytes > 0 && bytes <= datagram_bytes_max);
  if (begin_ == end_) {
    begin_at(end_, bytes, path);
    return std::nullopt;
  }
  if (bytes > datagram_bytes_ || ::ngtcp2_path_eq(&paths_[path_].path, &path) == 0) {
    const Batch before{{std::span(bytes_).subspan(begin_, end_ - begin_), datagram_bytes_},
                       &paths_[path_].path};
    begin_at(end_, bytes, path);
    return before;
  }
  end_ += bytes;
  const bool full = end_ - begin_ >= batch_datagrams_max * datagram_bytes_ ||
                    end_ >= batch_bytes_max || bytes < datagram_bytes_;
  return full ? take() : std::nullopt;
}

std::optional<Outbox::Batch> Outbox::take() noexcept {
  if (begin_ == end_) return std::nullopt;
  const std::size_t begin = std::exchange(begin_, 0);
  const std::size_t end = std::exchange(end_, 0);
  return Batch{{std::span(bytes_).subspan(begin, end - begin), datagram_bytes_},
               &paths_[path_].path};
}

}  // namespace aspen::net::quic
