#include "node/replica/driver/serving.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "node/replica/errors.h"

namespace aspen::replica {
namespace {

// One letter for each class of request, in the order of RequestClass. A dot: it is served.
std::string answers_of(const Serving& member) {
  static const std::pair<Error, char> letters[] = {
      {error_uninitialised, 'U'}, {error_removed, 'R'},
      {error_starting, 'S'},      {error_no_leader, 'L'},
      {error_estranged, 'E'},     {error_fallen_behind, 'B'},
      {error_no_space, 'F'},      {error_corrupt, 'C'},
      {error_stale, 's'},         {error_stale_without_leader, 'l'}};
  std::string answers;
  for (std::uint8_t i = 0; i <= std::to_underlying(RequestClass::snapshot); ++i) {
    const auto request = static_cast<RequestClass>(i);
    const bool begins_group = request == RequestClass::read || request == RequestClass::new_watch ||
                              request == RequestClass::login;
    if (begins_group) answers += ' ';
    char answer = member.serves(request) ? '.' : '?';
    for (const auto& [error, letter] : letters) {
      if (member.refusal(request) == error) answer = letter;
    }
    answers += answer;
  }
  return answers;
}

Serving healthy_but(void (*change)(Serving&)) {
  Serving member{.log_open = true, .has_leader = true, .caught_up = true};
  change(member);
  return member;
}

TEST(Serving, EveryStateAnswersEveryClassOfRequest) {
  // Columns: put, removal, alarm, renewal, own write, control | read, status, local, local status |
  // new watch, with leader, open watch, with leader | login, snapshot.
  const struct {
    const char* state;
    const char* answers;
    Serving member;
  } table[] = {
      {"healthy", "...... .... .... ..", healthy_but([](Serving&) {})},
      {"without a cluster", "UUUUUU UUUU UU.. UU", {.out_of_service = error_uninitialised}},
      {"removed",
       "RRRRRR RRRR RR.. L.",
       {.out_of_service = error_removed, .log_open = true, .caught_up = true}},
      {"reading its log", "...... ..SS SS.. SS", {}},
      {"restarted, no leader yet", "...... ..ll ll.. Ll", {.log_open = true}},
      {"restarted, catching up", "...... ..ss ss.. .s", {.log_open = true, .has_leader = true}},
      {"joined", "...... ..ss ss.. ss", {.log_open = true, .blank = true, .has_leader = true}},
      {"in an election", "...... .... .L.. L.", {.log_open = true, .caught_up = true}},
      {"cut off",
       "LLLLLL LL.. .L.L L.",
       {.log_open = true, .search_failure = error_no_leader, .caught_up = true}},
      {"restarted without a majority",
       "LLLLLL LLll ll.L L.",
       {.log_open = true, .search_failure = error_no_leader}},
      {"unknown to the others",
       "EEEEEE EE.. EEEE L.",
       {.log_open = true, .search_failure = error_estranged, .caught_up = true}},
      {"lagging", "BBB... BB.. BB.. ..", healthy_but([](Serving& m) { m.lags = true; })},
      {"behind", "BBB... BB.. BBBB ..", healthy_but([](Serving& m) { m.outdated = true; })},
      {"behind in a full cluster", ".BB... BB.. BBBB ..", healthy_but([](Serving& m) {
         m.outdated = true;
         m.quorum_has_space = false;
       })},
      {"corrupt", "CC.CC. C.C. CC.. .C", healthy_but([](Serving& m) { m.corrupt = true; })},
      {"repairing", "CC.CC. CCCC CC.. CC",
       healthy_but([](Serving& m) { m.corrupt = m.repairing = m.outdated = true; })},
      {"replacing its state", "ss.ss. ssss ss.. ss",
       healthy_but([](Serving& m) { m.replaces_state = m.repairing = true; })},
      {"replacing its state in a full cluster", "Fs.ss. ssss ss.. ss",
       healthy_but([](Serving& m) { m.replaces_state = m.repairing = m.refuses_puts = true; })},
  };
  for (const auto& row : table) EXPECT_EQ(answers_of(row.member), row.answers) << row.state;
}

}  // namespace
}  // namespace aspen::replica
