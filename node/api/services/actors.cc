#include "node/api/services/actors.h"

#include <algorithm>
#include <set>

namespace aspen::services {

namespace {

constexpr Error no_such_actor{Code::not_found, "no such actor: see `aspenctl actors tree`"};

constexpr const char* observer_name = "observer";

bool is_called(const ActorLine& line, const ActorKey& key) {
  if (const auto* id = std::get_if<std::uint64_t>(&key)) return line.id == *id;
  return !line.name.empty() && line.name == std::get<std::string>(key);
}

}  // namespace

Result<std::vector<ActorLine>> SystemActors::tree(std::uint64_t root) const {
  std::vector<ActorLine> all = system_.tree();
  if (root == 0) return all;
  std::set<std::uint64_t> within;
  std::vector<ActorLine> lines;
  for (ActorLine& line : all) {
    if (line.id != root && !within.contains(line.parent)) continue;
    within.insert(line.id);
    lines.push_back(std::move(line));
  }
  if (lines.empty()) return tl::unexpected<Error>(no_such_actor);
  return lines;
}

Result<ActorLine> SystemActors::find(const ActorKey& key) const {
  const std::vector<ActorLine> lines = system_.tree();
  const auto found = std::find_if(lines.begin(), lines.end(),
                                  [&key](const ActorLine& line) { return is_called(line, key); });
  if (found == lines.end()) return tl::unexpected<Error>(no_such_actor);
  return *found;
}

Result<ActorLine> SystemActors::end(const ActorKey& key, EndAs how) {
  Result<ActorLine> found = find(key);
  if (!found) return found;
  const Error killed{Code::failed_precondition, "killed by an operator"};
  const Result<void> told =
      how == EndAs::stopped ? system_.stop_actor(found->id) : system_.fail_actor(found->id, killed);
  if (!told) return tl::unexpected<Error>(told.error());
  return found;
}

Result<actor::RefTo<ActorObserver>> SystemActors::observer() {
  using Protocol = actor::ProtocolOf<ActorObserver>;
  if (const auto known = system_.registry().find<Protocol>(observer_name)) return known;
  const auto made = system_.spawn<ActorObserver>(
      {.name = observer_name, .worker = actor::own_thread}, std::ref(system_));
  // Somebody else may have looked at the same time.
  const auto known = system_.registry().find<Protocol>(observer_name);
  return known ? known : made;
}

void SystemActors::top(const TopOptions& options, Done<std::vector<ActorWork>> done) {
  const auto asked = observer();
  if (!asked) return done(tl::unexpected<Error>(asked.error()));
  asked->ask_from_outside(FindBusiest{options}, std::move(done));
}

void SystemActors::inspect(const ActorKey& key, Done<ActorDetail> done) {
  const Result<ActorLine> found = find(key);
  if (!found) return done(tl::unexpected<Error>(found.error()));
  const auto asked = observer();
  if (!asked) return done(tl::unexpected<Error>(asked.error()));
  asked->ask_from_outside(LookAt{{found->id}},
                          [done = std::move(done)](Result<std::vector<ActorDetail>>&& seen) {
                            if (!seen) return done(tl::unexpected<Error>(seen.error()));
                            if (seen->empty()) return done(tl::unexpected<Error>(no_such_actor));
                            done(std::move(seen->front()));
                          });
}

Result<std::vector<ActorDetail>> SystemActors::look(std::size_t limit) {
  const auto asked = observer();
  if (!asked) return tl::unexpected<Error>(asked.error());
  return system_.ask(*asked, LookAt{{}, limit});
}

}  // namespace aspen::services
