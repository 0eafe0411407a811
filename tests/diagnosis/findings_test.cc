// The checks that tests/interop/cli/diagnose_test.py cannot stage on real processes, and the
// report.
#include "node/diagnosis/findings.h"

#include <gtest/gtest.h>

#include <string>

#include "node/base/text.h"
#include "node/diagnosis/html_report.h"
#include "node/diagnosis/redaction.h"
#include "node/diagnosis/treemap.h"
#include "node/diagnosis/wording.h"

namespace aspen::diagnosis {
namespace {

constexpr UnixSeconds now = 1'800'000'000;

Survey healthy() {
  Survey survey{now, 1};
  for (const std::string name : {"alpha", "beta"}) {
    MemberSurvey member{name, name + ".example:2379", survey.members.size() + 1, true};
    member.peer_label = "peer=\"" + name + "\"";
    member.has_leader = true;
    member.version = "0.4.0";
    member.description.emplace();
    survey.members.push_back(member);
  }
  return survey;
}

std::string checks_of(const Survey& survey) {
  std::string names;
  for (const Finding& each : diagnose(survey))
    names.append(names.empty() ? "" : " ").append(each.check);
  return names;
}

TEST(Findings, ALinkIsSlowInRelationToTheElectionTimeout) {
  Survey survey = healthy();
  EXPECT_EQ(checks_of(survey), "");
  survey.members[0].sampled = parse_metrics(R"(# HELP aspen_peer_round_trip_seconds 1
aspen_peer_round_trip_seconds_count{peer="beta"} 10
aspen_peer_round_trip_seconds_sum{peer="beta"} 0.8
aspen_peer_round_trip_seconds_bucket{peer="beta",le="0.0512"} 1
aspen_peer_round_trip_seconds_bucket{peer="beta",le="0.1024"} 10
aspen_peer_round_trip_seconds_bucket{peer="beta",le="+Inf"} 10
no sample
)");
  ASSERT_EQ(checks_of(survey), "slow_link");
  EXPECT_EQ(diagnose(survey)[0].evidence, "A round trip from alpha to beta took 80 ms.");
  v1::Setting& timeout = *survey.members[0].description->add_settings();
  timeout.set_name("election-timeout");
  timeout.set_value("5s");
  EXPECT_EQ(checks_of(survey), "");
}

TEST(Findings, AStandbyLagsWhenAllItsMembersDo) {
  Survey survey = healthy();
  for (MemberSurvey& member : survey.members) member.metrics["aspen_standby"] = 1;
  survey.members[0].metrics["aspen_standby_lag_seconds"] = 600;
  EXPECT_EQ(checks_of(survey), "");
  for (MemberSurvey& member : survey.members) member.metrics["aspen_standby_lag_seconds"] = 600;
  EXPECT_EQ(checks_of(survey), "standby_lag");
  survey.members[0].metrics["aspen_standby_demoted"] = 1;
  EXPECT_EQ(checks_of(survey), "demoted");
}

TEST(Findings, CriticalOnesComeFirstAndThenCausesBeforeSymptoms) {
  Survey survey = healthy();
  survey.members[0].version = "0.3.0";
  survey.members[0].lag_entries = 9000;
  survey.members[0].sampled = {{"aspen_cpu_periods_total", 30},
                               {"aspen_cpu_throttled_periods_total", 20}};
  survey.members[1].description->set_client_port_open(true);
  survey.members[1].metrics = {{"aspen_certificate_expiry_seconds{use=\"peer\"}", now + 3600}};
  survey.backups = {"s3://bucket", now - 200'000, true};
  EXPECT_EQ(
      checks_of(survey),
      "certificate_expiry cpu_throttling lagging_member stale_backup open_port mixed_versions");
  survey.members[1].description->set_auth_enabled(true);
  survey.members[1].metrics.begin()->second = now + 10 * 86400;
  EXPECT_EQ(checks_of(survey),
            "cpu_throttling lagging_member certificate_expiry stale_backup mixed_versions");
}

TEST(Findings, RefusedTlsFilesAreNamedUntilTheyAreCorrected) {
  Survey survey = healthy();
  double& failing = survey.members[1].metrics["aspen_certificate_reload_failing{use=\"client\"}"];
  failing = 1;
  EXPECT_EQ(checks_of(survey), "certificate_reload");
  failing = 0;
  EXPECT_EQ(checks_of(survey), "");
}

TEST(Findings, AMemberThatTheOthersRefuseForItsReleaseIsNamed) {
  Survey survey = healthy();
  survey.members[1].version = "0.5.0";
  EXPECT_EQ(diagnose(survey).at(0).severity, Severity::warning);
  for (const char* version : {"0.6.0", "0.10.0", "1.0.0"}) {
    survey.members[1].version = version;
    const Finding finding = diagnose(survey).at(0);
    EXPECT_EQ(finding.severity, Severity::critical);
    EXPECT_EQ(finding.evidence, "A release older than 0.5.0 runs on alpha.");
  }
  survey.members[0].version = "0.5.0";
  EXPECT_EQ(diagnose(survey).at(0).severity, Severity::warning);
}

TEST(Findings, AMemberThatItsPeersHearIsNotDown) {
  Survey survey = healthy();
  survey.members[1].answered = false;
  EXPECT_EQ(checks_of(survey), "member_down");
  EXPECT_EQ(diagnose(survey)[0].severity, Severity::critical);
  survey.members[1].learner = true;
  EXPECT_EQ(diagnose(survey)[0].severity, Severity::warning);
  survey.members[1].seen_alive = true;
  survey.members[1].description.reset();
  EXPECT_EQ(checks_of(survey), "member_not_checked");
}

TEST(Findings, ADiskIsSlowIfItsLatestFsyncsWereOrIfNoneFinishes) {
  Survey survey = healthy();
  survey.sampled_seconds = 3;
  MemberSurvey& member = survey.members[0];
  member.metrics = {{"aspen_wal_fsync_recent_seconds", 0.08}};
  EXPECT_EQ(checks_of(survey), "slow_disk");
  member.metrics = {{"aspen_commit_index", 90}, {"aspen_stable_index", 50}};
  member.sampled = {{"aspen_commit_index", 30}};
  EXPECT_EQ(checks_of(survey), "slow_disk");
  member.sampled = {{"aspen_commit_index", 40}};  // the entries arrived at the end of the sample
  EXPECT_EQ(checks_of(survey), "");
}

TEST(Findings, APrefixIsNotBlamedForADiskThatOtherFilesFill) {
  Survey survey = healthy();
  v1::KeyUsageResponse& usage = survey.usage.emplace();
  usage.mutable_total()->set_live_bytes(1'000'000);
  *usage.add_prefixes() = usage.total();
  survey.members[0].full = true;
  survey.members[0].metrics = {{"aspen_disk_size_bytes", 1e9}, {"aspen_db_size_bytes", 1e6}};
  ASSERT_EQ(checks_of(survey), "storage_full");
  EXPECT_TRUE(diagnose(survey)[0].summary.starts_with("Other files fill"));
  survey.members[0].metrics["aspen_db_size_bytes"] = 9e8;
  EXPECT_EQ(checks_of(survey), "large_prefix storage_full");
}

TEST(Findings, AFullMemberNeedsTheMembersThatAreDownBeforeADelete) {
  Survey survey = healthy();
  survey.members[0].full = true;
  const auto advises_start = [](const Finding& each) {
    return each.advice.starts_with("Start the members");
  };
  EXPECT_FALSE(std::ranges::any_of(diagnose(survey), advises_start));
  survey.members[1].answered = survey.members[1].seen_alive = false;
  EXPECT_TRUE(std::ranges::any_of(diagnose(survey), advises_start));
}

TEST(Findings, AListLoopWithSmallResponsesIsFoundByItsReadTime) {
  Survey survey = healthy();
  v1::Traffic& key = *survey.last_minute.add_keys();
  key.set_access(v1::ACCESS_KIND_LIST);
  key.set_count(200);
  v1::AccessTotal& lists = *survey.last_minute.add_totals();
  lists.set_access(v1::ACCESS_KIND_LIST);
  lists.set_count(250);
  EXPECT_EQ(checks_of(survey), "");
  lists.mutable_stages()->set_read(5'000'000'000);
  EXPECT_EQ(checks_of(survey), "heavy_client");
}

Survey with_text_everywhere(const std::string& text) {
  Survey survey = healthy();
  MemberSurvey& member = survey.members[0];
  member.name = member.endpoint = member.problem = member.warning = text;
  v1::Setting& setting = *member.description->add_settings();
  setting.set_name("data-dir");
  setting.set_value(text);
  setting.set_identifying(true);
  v1::Traffic traffic;
  traffic.set_access(v1::ACCESS_KIND_LIST);
  traffic.set_name(text);
  traffic.set_client(text + "@" + text);
  traffic.set_count(1000);
  traffic.set_bytes(1U << 30U);
  v1::ActivityResponse& activity = survey.last_hour;
  *activity.add_keys() = *activity.add_prefixes() = *activity.add_intervals()->add_prefixes() =
      traffic;
  const auto fill = [&text](auto& each) {
    each.set_key(text);
    each.set_range_end(text + "z");
    each.set_principal(text);
    each.set_address(text + ":1");
  };
  fill(*activity.add_slow());
  fill(*activity.add_lagging_watches());
  activity.mutable_lagging_watches(0)->set_stalled_seconds(9);
  survey.last_minute = activity;
  v1::SpaceUsage space;
  space.set_live_bytes(100);
  v1::KeyUsageResponse& usage = survey.usage.emplace();
  *usage.mutable_total() = space;
  space.set_name(text + "/");
  space.set_depth(1);
  *usage.add_prefixes() = *usage.add_largest_keys() = space;
  survey.backups = {text, now, true, text};
  survey.gaps = {{"a member", text}};
  return survey;
}

TEST(HtmlReport, EscapesAllText) {
  const Survey survey = with_text_everywhere("<x y=\"z\">");
  const std::string html = html_report(survey, diagnose(survey));
  EXPECT_NE(html.find("&lt;x y=&quot;z&quot;&gt;"), std::string::npos);
  EXPECT_EQ(html.find("<x"), std::string::npos);
  EXPECT_EQ(html.find("\"z\""), std::string::npos);
}

TEST(Redaction, LeavesNoNameAndTheSameFindings) {
  Survey survey = with_text_everywhere("private");
  const std::string checks = checks_of(survey);
  redact(survey, "salt");
  EXPECT_EQ(checks_of(survey), checks);
  const std::string html = html_report(survey, diagnose(survey));
  EXPECT_EQ(html.find("private"), std::string::npos);
  EXPECT_EQ(html.find("beta"), std::string::npos);
}

TEST(Treemap, AreasAreInProportionAndNearlySquare) {
  const std::vector<double> sizes{6, 6, 4, 3, 2, 2, 1};  // the paper's example
  const std::vector<Rectangle> placed = squarify(sizes, {0, 0, 6, 4});
  ASSERT_EQ(placed.size(), sizes.size());
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    const Rectangle& each = placed[i];
    EXPECT_NEAR(each.width * each.height, sizes[i], 1e-9);
    EXPECT_LT(std::max(each.width / each.height, each.height / each.width), 3);
    EXPECT_LE(each.x + each.width, 6 + 1e-9);
    EXPECT_LE(each.y + each.height, 4 + 1e-9);
  }
}

TEST(Wording, AKeyInACommandIsOneInertArgument) {
  EXPECT_EQ(shell_argument("/registry/pods/"), "/registry/pods/");
  EXPECT_EQ(shell_argument("-a b/$(c)"), "-- '-a b/$(c)'");
  EXPECT_EQ(shell_argument("it's\n`"), "$'it\\x27s\\x0A\\x60'");
}

TEST(Wording, AKeyCannotControlATerminalOrReverseText) {
  const std::string shown = "ä%1B%C2%9B%E2%80%AE€";
  EXPECT_EQ(range_text(percent_decoded(shown), ""), shown);
}

}  // namespace
}  // namespace aspen::diagnosis
