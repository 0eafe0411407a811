#include "node/actors/remote/speaker.h"

#include <algorithm>

namespace aspen::remote {

namespace {

// Why no message of `speaker` matches.
Error mismatch_of(const Speaker& speaker, std::uint64_t key) noexcept {
  if (!speaker.name_of(key).empty()) {
    return {Code::unsupported,
            "several messages of the protocol have this name and these fields: rename one, or "
            "declare it in the same namespace in both programs and upgrade both"};
  }
  const bool named = std::ranges::any_of(speaker.messages, [&](const Speaker::Message& message) {
    return name_mark_of(message.kind->key) == name_mark_of(key);
  });
  if (!named) return {Code::unsupported, "the actor accepts no message of this name"};
  return {Code::unsupported,
          "the receiver declares this message with other fields: "
          "build both programs with the same declaration"};
}

}  // namespace

Result<const Speaker::Message*> Speaker::find(std::uint64_t key,
                                              std::uint32_t qualifier) const noexcept {
  for (const Message& message : messages) {
    const MessageKind& kind = *message.kind;
    if (kind.key != key || kind.shape == 0) continue;
    const bool unique = !kind.shares_key && qualifier % 2 == 0;
    const bool same_full_name = kind.qualifier() / 2 == qualifier / 2;
    if (unique || same_full_name) return &message;
  }
  const std::uint64_t template_key = std::uint64_t{qualifier} << 32U | static_cast<Shape>(key);
  for (const Message& message : messages) {
    if (qualifier != 0 && message.kind->template_key == template_key) return &message;
  }
  return tl::unexpected<Error>(mismatch_of(*this, key));
}

std::string_view Speaker::name_of(std::uint64_t key) const noexcept {
  for (const Message& message : messages) {
    if (message.kind->key == key && message.kind->shape != 0) return message.kind->name;
  }
  return {};
}

Result<void> Speaker::check_serializable() const {
  const auto travels = [](const Message& message) { return message.kind->shape != 0; };
  if (messages.empty() || std::ranges::any_of(messages, travels)) return {};
  return tl::unexpected<Error>(not_serializable(*messages.front().kind));
}

std::vector<std::uint64_t> Speaker::keys() const {
  std::vector<std::uint64_t> all;
  for (const Message& message : messages) {
    if (message.kind->shape == 0) continue;
    all.push_back(message.kind->key);
    if (message.kind->template_key != 0) all.push_back(message.kind->template_key);
  }
  return all;
}

bool Speaker::understands(const std::vector<std::uint64_t>& keys) const noexcept {
  if (messages.empty() && keys.empty()) return true;
  for (const Message& message : messages) {
    const std::uint64_t key = message.kind->template_key;
    if (key != 0 && std::ranges::count(keys, key) > 0) return true;
  }
  return std::ranges::any_of(keys, [&](std::uint64_t key) { return !name_of(key).empty(); });
}

}  // namespace aspen::remote
