#include "node/replication/standby/course.h"

#include <gtest/gtest.h>

namespace aspen::replication {
namespace {

TEST(CourseTest, FollowsOnlyAHistoryThatContinuesItsOwn) {
  using enum ClusterRole;
  using Kind = Course::Kind;
  const ClusterId a(1);
  const ClusterId b(2);
  const ClusterId c(3);
  const Timelines first{{a}};
  const Timelines promoted{{a}, {b, 10, 7}};
  struct Row {
    const char* name;
    StandbyFacts own;
    kv::SourceState source;
    Kind kind;
  };
  for (const Row& row : std::vector<Row>{
           {"empty", {b, primary, 1, {{b}}, true}, {a, primary, 9, 0, first}, Kind::copy},
           {"not empty", {b, primary, 2, {{b}}}, {a, primary, 9, 0, first}, Kind::refuse},
           {"a primary without keys",
            {a, primary, 5, first, true},
            {b, primary, 20, 0, promoted},
            Kind::refuse},
           {"behind", {b, standby, 5, first}, {a, primary, 9, 0, first}, Kind::replay},
           {"ahead of a primary", {b, standby, 9, first}, {a, primary, 5, 0, first}, Kind::refuse},
           {"ahead of a standby", {b, standby, 9, first}, {c, standby, 5, 0, first}, Kind::wait},
           {"not promoted yet", {a, demoted, 10, first}, {b, standby, 10, 0, first}, Kind::wait},
           {"promoted", {a, demoted, 10, first}, {b, primary, 20, 0, promoted}, Kind::replay},
           {"a failover", {a, demoted, 10, first}, {b, primary, 20, 0, {{a}, {b, 10}}}, Kind::copy},
           {"its own location", {a, demoted, 10, first}, {a, standby, 10, 0, first}, Kind::wait},
           {"lost writes", {a, demoted, 11, first}, {b, primary, 20, 0, promoted}, Kind::refuse},
           {"given up",
            {a, demoted, 11, first, false, true},
            {b, primary, 20, 0, promoted},
            Kind::copy},
           {"a watch would resume",
            {a, demoted, 19, first, false, true},
            {b, primary, 20, 0, promoted},
            Kind::wait},
           {"would go back",
            {a, demoted, 21, first, false, true},
            {b, primary, 20, 0, promoted},
            Kind::refuse},
           {"the old primary",
            {c, standby, 12, promoted},
            {a, primary, 30, 0, first},
            Kind::refuse},
           {"two promotions",
            {c, standby, 10, {{a}, {a, 10}}},
            {b, primary, 20, 0, promoted},
            Kind::refuse},
           {"foreign", {b, standby, 5, first, true}, {c, primary, 9, 0, {{c}}}, Kind::refuse},
           {"foreign in a copy", {b, copying, 5, first}, {c, primary, 9, 0, {{c}}}, Kind::refuse},
           {"an unfinished copy", {b, copying, 5, first}, {a, primary, 9, 0, first}, Kind::copy}})
    EXPECT_EQ(course_of(row.own, row.source).kind, row.kind) << row.name;
}

}  // namespace
}  // namespace aspen::replication
