#include "node/cli/actors/actors.h"

#include <map>
#include <string_view>

#include "node/base/ids.h"
#include "node/base/text.h"

namespace aspen::cli {
namespace {

// "running" of ACTOR_STATE_RUNNING.
std::string state_name(aspen::v1::ActorState state) {
  constexpr std::string_view prefix = "ACTOR_STATE_";
  const std::string& name = aspen::v1::ActorState_Name(state);
  if (!name.starts_with(prefix)) return std::to_string(static_cast<int>(state));
  return lower_case(name.substr(prefix.size()));
}

// A type's name without its namespaces.
std::string short_kind(const std::string& kind) {
  const std::size_t colon = kind.rfind(':');
  return colon == std::string::npos ? kind : kind.substr(colon + 1);
}

// `who` is a name or an id.
void set_ref(const std::string& who, aspen::v1::ActorRef& ref) {
  if (const auto id = parse_number<std::uint64_t>(who)) {
    ref.set_id(*id);
  } else {
    ref.set_name(who);
  }
}

template <class Ids>
std::vector<std::string> ids(const Ids& numbers) {
  std::vector<std::string> texts;
  for (const std::uint64_t id : numbers) texts.push_back(std::to_string(id));
  return texts;
}

}  // namespace

client::Outcome<Report> actors_tree(client::Client& client) {
  const auto tree = client.actors(0);
  if (!tree) return tl::unexpected(tree.error());
  Report report;
  report.facts.emplace_back("node_id", to_hex(tree->node_id()));
  report.list = "actors";
  report.columns = {"id",    "parent", "level",   "name",        "kind",
                    "state", "worker", "mailbox", "mailbox_max", "restarts"};
  std::map<std::uint64_t, std::uint64_t> levels;  // by id
  for (const auto& actor : tree->actors()) {
    const auto parent = levels.find(actor.parent());
    const std::uint64_t level = parent == levels.end() ? 1 : parent->second + 1;
    levels[actor.id()] = level;
    const std::string name = actor.parent() == 0 ? "root" : actor.name();
    report.rows.push_back({std::uint64_t{actor.id()}, std::uint64_t{actor.parent()}, level, name,
                           short_kind(actor.kind()), state_name(actor.state()),
                           std::uint64_t{actor.worker()}, std::uint64_t{actor.mailbox()},
                           std::uint64_t{actor.mailbox_max()}, std::uint64_t{actor.restarts()}});
  }
  return report;
}

client::Outcome<Report> actors_top(client::Client& client, const TopWanted& wanted) {
  using aspen::v1::TopRequest;
  aspen::v1::TopRequest request;
  request.set_order(wanted.by == "messages"   ? TopRequest::ORDER_MESSAGES
                    : wanted.by == "mailbox"  ? TopRequest::ORDER_MAILBOX
                    : wanted.by == "restarts" ? TopRequest::ORDER_RESTARTS
                                              : TopRequest::ORDER_BUSY);
  request.set_limit(wanted.limit);
  request.set_interval_milliseconds(static_cast<std::uint32_t>(wanted.seconds * 1000));
  const auto top = client.busiest_actors(0, request);
  if (!top) return tl::unexpected(top.error());
  Report report;
  report.facts.emplace_back("node_id", to_hex(top->node_id()));
  report.facts.emplace_back("interval_ms", std::uint64_t{top->interval_milliseconds()});
  report.list = "actors";
  report.columns = {"id",       "name",    "kind",       "worker",  "busy_us",
                    "messages", "mailbox", "longest_us", "restarts"};
  for (const auto& load : top->actors()) {
    const auto& actor = load.actor();
    report.rows.push_back(
        {std::uint64_t{actor.id()}, actor.name(), short_kind(actor.kind()),
         std::uint64_t{actor.worker()}, std::uint64_t{load.busy_nanoseconds() / 1000},
         std::uint64_t{load.messages()}, std::uint64_t{actor.mailbox()},
         std::uint64_t{load.turn_nanoseconds_max() / 1000}, std::uint64_t{actor.restarts()}});
  }
  return report;
}

client::Outcome<Report> actors_inspect(client::Client& client, const std::string& who) {
  aspen::v1::InspectRequest request;
  set_ref(who, *request.mutable_actor());
  const auto seen = client.inspect_actor(0, request);
  if (!seen) return tl::unexpected(seen.error());
  const auto& actor = seen->actor();
  Report report;
  report.facts.emplace_back("id", std::uint64_t{actor.id()});
  report.facts.emplace_back("name", actor.name());
  report.facts.emplace_back("kind", short_kind(actor.kind()));
  report.facts.emplace_back("state", state_name(actor.state()));
  report.facts.emplace_back("worker", std::uint64_t{actor.worker()});
  report.facts.emplace_back("restarts", std::uint64_t{actor.restarts()});
  if (!seen->last_failure().empty()) {
    report.facts.emplace_back("last_failure", seen->last_failure());
  }
  report.facts.emplace_back("answered", seen->answered());
  report.facts.emplace_back("turn_us", std::uint64_t{seen->turn_nanoseconds() / 1000});
  report.facts.emplace_back("behind_us", std::uint64_t{seen->behind_nanoseconds() / 1000});
  report.facts.emplace_back("children", ids(seen->children()));
  report.facts.emplace_back("waits_for", ids(seen->waits_for()));
  for (const auto& lane : seen->lanes()) {
    report.facts.emplace_back(lane.name(), std::uint64_t{lane.waiting()});
    report.facts.emplace_back(lane.name() + "_max", std::uint64_t{lane.waiting_max()});
  }
  report.list = "details";
  report.columns = {"name", "value"};
  for (const auto& field : seen->fields()) report.rows.push_back({field.name(), field.value()});
  const std::map<std::string, std::uint64_t> handled(seen->handled_total().begin(),
                                                     seen->handled_total().end());
  for (const auto& [message, count] : handled) {
    report.rows.push_back({"handled " + short_kind(message), std::to_string(count)});
  }
  return report;
}

client::Outcome<Report> actors_kill(client::Client& client, const std::string& who, EndAs how) {
  aspen::v1::KillRequest request;
  set_ref(who, *request.mutable_actor());
  request.set_how(how == EndAs::failed ? aspen::v1::KillRequest::HOW_FAIL
                                       : aspen::v1::KillRequest::HOW_STOP);
  const auto killed = client.kill_actor(0, request);
  if (!killed) return tl::unexpected(killed.error());
  return Report{.facts = {{"id", std::uint64_t{killed->actor().id()}},
                          {"name", killed->actor().name()},
                          {"kind", short_kind(killed->actor().kind())},
                          {"restarts", std::uint64_t{killed->actor().restarts()}}}};
}

}  // namespace aspen::cli
