#include "node/remote/speaker.h"

#include <algorithm>

namespace aspen::remote {

Result<const Speaker::Message*> Speaker::find(std::uint64_t key) const noexcept {
  bool named = false;
  for (const Message& message : messages) {
    if (message.kind->key() == key && message.kind->shape != 0) return &message;
    named = named || message.kind->name_mark == name_mark_of(key);
  }
  if (named) {
    return fail(Code::unsupported,
                "the receiver declares this message with other fields: "
                "build both programs with the same declaration");
  }
  return fail(Code::unsupported, "the actor accepts no message of this name");
}

std::vector<std::uint64_t> Speaker::keys() const {
  std::vector<std::uint64_t> all;
  for (const Message& message : messages) {
    if (message.kind->shape != 0) all.push_back(message.kind->key());
  }
  return all;
}

bool Speaker::understands(const std::vector<std::uint64_t>& keys) const noexcept {
  if (messages.empty() && keys.empty()) return true;
  return std::ranges::any_of(keys, [this](std::uint64_t key) { return find(key).has_value(); });
}

}  // namespace aspen::remote
