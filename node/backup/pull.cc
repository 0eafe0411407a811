#include "node/backup/pull.h"

#include <cstdint>
#include <utility>

#include "node/history/ancestry.h"
#include "node/platform/posix/clock.h"

namespace aspen::backup {

Outcome<kv::ReplicationBatch> pull_from(client::Client& source, const kv::PullRequest& request) {
  v1::PullRequest asked;
  asked.set_after_revision(request.after);
  asked.set_max_bytes(request.bytes_max);
  asked.set_sync(request.sync);
  asked.set_follower(request.follower);
  // Before the call: the answer has all that was acknowledged by then.
  const std::int64_t now_ms = platform::posix::PosixClock().wall().ns / 1'000'000;
  const auto answer = source.pull(asked);
  if (!answer) return tl::unexpected(answer.error());
  auto batch = kv::decode_batch(answer->batch());
  if (!batch) return client::refused(batch.error().what, batch.error().code);
  if (!is_standby(batch->source.role))
    batch->synced_ms = std::min(now_ms, history::demotion_ms(batch->source.nonce));
  return *std::move(batch);
}

}  // namespace aspen::backup
