#include "node/replica/driver/serving.h"

#include <initializer_list>

#include "node/base/assert.h"
#include "node/replica/errors.h"
#include "node/replica/mutants.h"

namespace aspen::replica {
namespace {

using Refusal = std::optional<Error>;
using Rule = Refusal (*)(const Serving&);

Refusal when(bool condition, const Error& error) {
  return condition ? Refusal(error) : std::nullopt;
}

Refusal in_service(const Serving& member) {
  return member.out_of_service;
}

Refusal has_started(const Serving& member) {
  return member.log_open ? std::nullopt : Refusal(member.out_of_service.value_or(error_starting));
}

// During an ordinary election, requests wait.
Refusal expects_leader(const Serving& member) {
  return member.search_failure;
}

Refusal knows_leader(const Serving& member) {
  return when(!member.has_leader, error_no_leader);
}

// The cluster goes on without this member, so nothing will ever happen here.
Refusal is_recognized(const Serving& member) {
  return when(member.search_failure == error_estranged, error_estranged);
}

// The clients of a corrupt member get etcd's error for that instead.
Refusal when_behind(const Serving& member, bool behind) {
  return when(behind && member.has_leader && !member.corrupt, error_fallen_behind);
}

// Its requests would time out.
Refusal keeps_up(const Serving& member) {
  return when_behind(member, member.lags || member.outdated);
}

// Open streams outlast a short lag, because not every client resumes them.
Refusal is_current(const Serving& member) {
  return when_behind(member, member.outdated);
}

// In a full cluster no other member would take a put, and Admission says why.
Refusal keeps_up_unless_full(const Serving& member) {
  return member.quorum_has_space ? keeps_up(member) : std::nullopt;
}

Refusal has_sound_data(const Serving& member) {
  return member.replaces_state ? error_stale : when(member.corrupt, error_corrupt);
}

// A lack of space comes first: other members would refuse the put too.
Refusal has_sound_data_for_puts(const Serving& member) {
  const Refusal unsound = has_sound_data(member);
  return unsound && member.refuses_puts ? error_no_space : unsound;
}

Refusal has_state(const Serving& member) {
  return when(member.repairing, member.replaces_state ? error_stale : error_corrupt);
}

Refusal has_applied(const Serving& member) {
  return when(member.blank, error_stale);
}

// Otherwise its state may lie behind what it answered before it restarted.
Refusal has_caught_up(const Serving& member) {
  const bool stale = !member.caught_up && !mutant_active(Mutant::stale_state_answers);
  return when(stale, member.has_leader ? error_stale : error_stale_without_leader);
}

Refusal first_broken(const Serving& member, std::initializer_list<Rule> rules) {
  for (const Rule rule : rules) {
    if (Refusal broken = rule(member)) return broken;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Error> Serving::refusal(RequestClass request) const noexcept {
  const auto unless = [this](std::initializer_list<Rule> all) { return first_broken(*this, all); };
  switch (request) {
    case RequestClass::put:
      return unless({in_service, expects_leader, keeps_up_unless_full, has_sound_data_for_puts});
    case RequestClass::removal:
      return unless({in_service, expects_leader, keeps_up, has_sound_data});
    case RequestClass::alarm:  // a CORRUPT alarm must be disarmed somewhere
      return unless({in_service, expects_leader, keeps_up});
    case RequestClass::renewal:  // the leader answers for a member that is behind
    case RequestClass::own_write:
      return unless({in_service, expects_leader, has_sound_data});
    case RequestClass::control:
      return unless({in_service, expects_leader});
    case RequestClass::read:
      return unless({in_service, has_state, expects_leader, keeps_up, has_sound_data});
    case RequestClass::status_read:
      return unless({in_service, has_state, expects_leader, keeps_up});
    case RequestClass::local_read:
      return unless({in_service, has_state, has_started, has_caught_up, has_sound_data});
    case RequestClass::local_status_read:
      return unless({in_service, has_state, has_started, has_caught_up});
    case RequestClass::new_watch:
      return unless(
          {in_service, keeps_up, has_sound_data, has_started, has_caught_up, is_recognized});
    case RequestClass::new_leader_watch:
      return unless({in_service, keeps_up, has_sound_data, has_started, has_caught_up,
                     expects_leader, knows_leader});
    case RequestClass::open_watch:
      return unless({is_recognized, is_current});
    case RequestClass::open_leader_watch:
      return unless({expects_leader, is_current});
    case RequestClass::login:
      return unless({has_started, has_state, has_applied, knows_leader});
    case RequestClass::snapshot:
      // Without a majority, its state may be all that is left of the data.
      if (search_failure) return unless({has_started, has_state});
      return unless({has_started, has_state, has_sound_data, has_caught_up});
  }
  ASPEN_UNREACHABLE();
}

}  // namespace aspen::replica
