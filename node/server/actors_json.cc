#include "node/server/actors_json.h"

#include <nlohmann/json.hpp>

#include "node/base/assert.h"
#include "node/platform/json/json_text.h"

namespace aspen {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t actors_shown_max = 2000;

double ms(Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

const char* name_of(services::ActorState state) {
  switch (state) {
    case services::ActorState::starting:
      return "starting";
    case services::ActorState::running:
      return "running";
    case services::ActorState::stopping:
      return "stopping";
    case services::ActorState::restarting:
      return "restarting";
  }
  ASPEN_UNREACHABLE();
}

Json json_of(const services::ActorDetail& detail) {
  const services::ActorLine& line = detail.line;
  Json messages = Json::object();
  Json shows = Json::object();
  Json waits_for = Json::array();
  if (detail.says) {
    for (const auto& each : detail.says->handled) {
      if (each.count > 0) messages[std::string(each.message)] = each.count;
    }
    for (const auto& each : detail.says->description.lines()) shows[each.name] = each.value;
    for (const std::uint64_t id : detail.says->waits_for) waits_for.push_back(id);
  }
  return Json{{"id", line.id},
              {"parent", line.parent},
              {"name", line.parent == 0 ? "root" : line.name},
              {"kind", line.type},
              {"state", name_of(line.state)},
              {"worker", line.worker},
              {"restarts", line.restarts},
              {"last_failure", line.last_failure ? line.last_failure->what : ""},
              {"mailbox", line.depth},
              {"mailbox_max", line.mailbox_max},
              {"refused", line.refused},
              {"handled", line.handled},
              {"busy_ms", ms(line.load.busy)},
              {"turn_ms", ms(line.load.turn)},
              {"longest_turn_ms", ms(line.load.longest_turn)},
              {"behind_ms", ms(line.load.behind)},
              {"answered", detail.says.has_value()},
              {"waits_for", std::move(waits_for)},
              {"messages", std::move(messages)},
              {"shows", std::move(shows)}};
}

}  // namespace

std::string actors_json(services::SystemActors& actors, Instant now) {
  Json all = Json::array();
  const auto seen = actors.look(actors_shown_max);
  if (seen) {
    for (const services::ActorDetail& detail : *seen) all.push_back(json_of(detail));
  }
  const bool more = all.size() == actors_shown_max;
  const Json body{{"at_ms", ms(now - Instant{})}, {"more", more}, {"actors", std::move(all)}};
  return platform::dump_json(body) + "\n";
}

}  // namespace aspen
