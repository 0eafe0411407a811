#include "node/api/services/large_range.h"

#include <cstddef>
#include <vector>

namespace aspen::services {

void LargeRange::respond(const CallPtr& call, Bytes before, pipeline::UnreadPairs pairs,
                         Bytes after) {
  const std::size_t response_bytes = before.size() + pairs.size_bytes + after.size();
  const std::size_t held_bytes = 2 * pairs.part_bytes_max;  // while a part is encoded
  call->respond_in_parts(
      std::make_shared<LargeRange>(call, std::move(before), std::move(pairs), std::move(after)),
      response_bytes, held_bytes);
}

void LargeRange::send_next_part() {
  if (pairs_.size_bytes == 0) return call_->end({Code::ok});
  if (call_->ended()) return;
  pairs_.read_part([self = shared_from_this()](Result<pipeline::Reply<std::vector<Bytes>>>&& part) {
    if (!part) return self->call_->end(part.error());
    rpc::Message& message = part->body;
    self->pairs_.size_bytes -= rpc::size_bytes(message);
    if (!self->before_.empty()) message.insert(message.begin(), std::exchange(self->before_, {}));
    if (self->pairs_.size_bytes == 0 && !self->after_.empty()) message.push_back(self->after_);
    self->call_->send(std::move(message));
  });
}

}  // namespace aspen::services
