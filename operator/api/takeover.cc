#include "operator/api/takeover.h"

#include <array>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "operator/api/json_text.h"

namespace aspen::api {

namespace {

constexpr std::size_t takeover_message_max = 4096;  // as the schema takes it at most

constexpr std::array<std::pair<TakeoverPhase, std::string_view>, 6> takeover_phases{{
    {TakeoverPhase::pending, "Pending"},
    {TakeoverPhase::copying, "Copying"},
    {TakeoverPhase::following, "Following"},
    {TakeoverPhase::switching, "Switching"},
    {TakeoverPhase::switched, "Switched"},
    {TakeoverPhase::stopped, "Stopped"},
}};

}  // namespace

tl::expected<TakeoverWish, std::string> decode_takeover_wish(const Json& wish) {
  TakeoverWish out;
  out.endpoints = list_of_texts(wish, "endpoints");
  std::erase(out.endpoints, "");
  if (out.endpoints.empty()) {
    return tl::unexpected(std::string(
        "spec.bootstrap.etcd.endpoints: expected addresses such as https://etcd.example.com:2379"));
  }
  ASPEN_ASSERT(!out.endpoints.front().empty());
  out.secret = text_of(wish, "secret");
  out.login_secret = text_of(wish, "loginSecret");
  out.switches = flag_of(wish, "switch");
  return out;
}

TakeoverRecord decode_takeover_record(const Json& record) {
  TakeoverRecord out;
  const std::string phase = text_of(record, "phase");
  for (const auto& [value, name] : takeover_phases) {
    if (phase == name) out.phase = value;
  }
  out.message = text_of(record, "message");
  if (out.phase == TakeoverPhase::none) return out;
  ASPEN_ASSERT(!phase.empty());
  out.revision = number_of(record, "revision");
  out.read_only = flag_of(record, "readOnly");
  return out;
}

Json encode(const TakeoverRecord& record) {
  Json phase;
  for (const auto& [value, name] : takeover_phases) {
    if (record.phase == value) phase = name;
  }
  ASPEN_ASSERT(phase.is_string() || record.phase == TakeoverPhase::none);
  return {{"phase", std::move(phase)},
          {"revision", record.revision == 0 ? Json() : Json(record.revision)},
          {"readOnly", record.read_only ? Json(true) : Json()},
          {"message",
           record.message.empty() ? Json() : Json(record.message.substr(0, takeover_message_max))}};
}

}  // namespace aspen::api
