#include "operator/api/takeover.h"

#include <array>
#include <string_view>
#include <utility>

#include "node/base/assert.h"

namespace aspen::api {

using Json = nlohmann::json;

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

std::string text_in(const Json& object, const char* name) {
  const auto found = object.is_object() ? object.find(name) : object.end();
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace

tl::expected<TakeoverWish, std::string> decode_takeover_wish(const Json& wish) {
  TakeoverWish out;
  const auto endpoints = wish.find("endpoints");
  if (endpoints != wish.end() && endpoints->is_array()) {
    for (const Json& each : *endpoints) {
      if (each.is_string() && !each.get_ref<const std::string&>().empty()) {
        out.endpoints.push_back(each.get<std::string>());
      }
    }
  }
  if (out.endpoints.empty()) {
    return tl::unexpected(std::string(
        "spec.bootstrap.etcd.endpoints: expected addresses such as https://etcd.example.com:2379"));
  }
  ASPEN_ASSERT(!out.endpoints.front().empty());
  out.secret = text_in(wish, "secret");
  out.login_secret = text_in(wish, "loginSecret");
  const auto switches = wish.find("switch");
  out.switches = switches != wish.end() && switches->is_boolean() && switches->get<bool>();
  return out;
}

TakeoverRecord decode_takeover_record(const Json& record) {
  TakeoverRecord out;
  const std::string phase = text_in(record, "phase");
  for (const auto& [value, name] : takeover_phases) {
    if (phase == name) out.phase = value;
  }
  if (out.phase == TakeoverPhase::none) return out;
  ASPEN_ASSERT(!phase.empty());
  const auto revision = record.find("revision");
  if (revision != record.end() && revision->is_number_integer()) {
    out.revision = revision->get<std::int64_t>();
  }
  out.message = text_in(record, "message");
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
          {"message",
           record.message.empty() ? Json() : Json(record.message.substr(0, takeover_message_max))}};
}

}  // namespace aspen::api
