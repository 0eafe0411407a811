#include "node/replica/state/quota.h"

#include "node/base/size_text.h"

namespace aspen::replica {

bool Quota::measured(std::uint64_t used_bytes) noexcept {
  const bool was = exceeded_;
  used_bytes_ = used_bytes;
  // A little below it before writes return, or each of them would change the answer.
  const std::uint64_t bound = was ? size_bytes_ - size_bytes_ / 32 : size_bytes_;
  exceeded_ = size_bytes_ != 0 && used_bytes > bound;
  return exceeded_ != was;
}

std::uint64_t Quota::headroom_bytes() const noexcept {
  if (size_bytes_ == 0) return UINT64_MAX;
  return exceeded_ ? 0 : size_bytes_ - used_bytes_;
}

std::string Quota::words() const {
  if (!exceeded_) return {};
  return "the quota is exceeded: the state holds " + size_text(used_bytes_) + " of " +
         size_text(size_bytes_) + ": delete keys, or compact the history";
}

}  // namespace aspen::replica
