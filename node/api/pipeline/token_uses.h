// Until when the tokens that are in use on this member stay valid. As with etcd's simple tokens,
// each use restarts the TTL, because some clients never log in again.
//
// Owner: the authenticate stage. Thread: any. Bound: twice `generation_max` tokens; the least
// recently used fall back to the expiry that they were issued with.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>

#include "node/base/time.h"
#include "node/crypto/sha256.h"

namespace aspen::pipeline {

class TokenUses {
 public:
  explicit TokenUses(Duration ttl) : ttl_(ttl) {}

  // The expiry of a verified token after this use. An expired token stays expired.
  [[nodiscard]] WallTime extend(std::string_view token, WallTime expires, WallTime now) {
    const crypto::Digest id = crypto::sha256(token);
    const std::lock_guard lock(mutex_);
    for (const auto* generation : {&recent_, &older_}) {
      const auto found = generation->find(id);
      if (found != generation->end()) expires.ns = std::max(expires.ns, found->second.ns);
    }
    if (expires.ns <= now.ns) return expires;
    if (recent_.size() >= generation_max) older_ = std::exchange(recent_, {});
    return recent_[id] = now + ttl_;
  }

 private:
  static constexpr std::size_t generation_max = 32'768;

  const Duration ttl_;
  std::mutex mutex_;
  std::map<crypto::Digest, WallTime> recent_;
  std::map<crypto::Digest, WallTime> older_;
};

}  // namespace aspen::pipeline
