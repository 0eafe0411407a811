#include "node/net/http/pages.h"

#include <gtest/gtest.h>

namespace aspen::net::http {
namespace {

class Pages : public ::testing::Test {
 protected:
  HttpResponse get(std::string_view path, std::string_view query = "") {
    return page({"GET", path, query}, sources);
  }
  Health health;
  PageSources sources{[] { return std::string("aspen_x 1\n"); }, [this] { return health; },
                      "1.2.3"};
};

TEST_F(Pages, BeforeInitTheNodeIsLiveAndNotReady) {
  health = {true, false, "no cluster yet"};
  EXPECT_EQ(get("/livez").status, 200);
  const HttpResponse ready = get("/readyz");
  EXPECT_EQ(ready.status, 503);
  EXPECT_TRUE(ready.body.starts_with("[+]live ok\n")) << ready.body;
  EXPECT_TRUE(ready.body.ends_with("[-]ready failed: no cluster yet\n")) << ready.body;
  EXPECT_EQ(get("/health").status, 503);
  EXPECT_EQ(get("/health").body, "{\"health\":\"false\",\"reason\":\"no cluster yet\"}\n");
}

TEST_F(Pages, AReadyNodeIsHealthy) {
  health = {true, true, ""};
  EXPECT_EQ(get("/livez").body, "ok\n");
  EXPECT_EQ(get("/readyz").body, "ok\n");
  EXPECT_EQ(get("/readyz", "a=b&verbose").body,
            "[+]live ok\n[+]data_corruption ok\n[+]serializable_read ok\n"
            "[+]linearizable_read ok\n[+]ready ok\nok\n");
  EXPECT_EQ(get("/readyz", "verbosely").body, "ok\n");
  EXPECT_EQ(get("/health").body, "{\"health\":\"true\",\"reason\":\"\"}\n");
}

TEST_F(Pages, ASilentNodeIsNotLive) {
  health = {false, true, "nothing heard from the replica"};
  EXPECT_EQ(get("/livez").status, 503);
  EXPECT_EQ(get("/readyz").status, 503);
}

constexpr MemberHealth sound_member{.in_service = true, .serializable = true, .linearizable = true};

TEST_F(Pages, NoSpaceFailsHealthUnlessExcludedAndNoProbe) {
  health = {true, true, "", sound_member};
  health.member.no_space = true;
  EXPECT_EQ(get("/health").body, "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n");
  for (const char* query : {"", "exclude", "exclude=", "exclude=CORRUPT", "serializable=true"}) {
    EXPECT_EQ(get("/health", query).status, 503) << query;
  }
  EXPECT_EQ(get("/health", "exclude=CORRUPT&exclude=NOSPACE").status, 200);
  EXPECT_EQ(get("/readyz").status, 200);
  EXPECT_EQ(get("/livez").status, 200);
}

TEST_F(Pages, CorruptionFailsItsCheckUnlessExcluded) {
  health = {true, false, "the data differs", sound_member};
  health.member.corrupt = true;
  EXPECT_EQ(get("/health").body, "{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}\n");
  EXPECT_EQ(get("/health", "exclude=CORRUPT").status, 200);
  EXPECT_EQ(get("/readyz").status, 503);
  EXPECT_EQ(get("/readyz", "exclude=data_corruption&exclude=unknown").status, 200);
  EXPECT_EQ(get("/readyz/data_corruption", "exclude=data_corruption").body,
            "[-]data_corruption failed: alarm activated: CORRUPT\n");
  EXPECT_EQ(get("/readyz/linearizable_read").status, 200);
  EXPECT_EQ(get("/livez").status, 200);
}

TEST_F(Pages, WithoutALeaderOnlyLinearizableChecksFail) {
  health = {true, false, "no leader is known", sound_member};
  health.member.leaderless = true;
  health.member.linearizable = false;
  EXPECT_EQ(get("/health").body, "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n");
  EXPECT_EQ(get("/health", "serializable=false").status, 503);
  EXPECT_EQ(get("/health", "exclude=NOSPACE&serializable=true").status, 200);
  EXPECT_EQ(get("/readyz/linearizable_read").status, 503);
  EXPECT_EQ(get("/readyz/serializable_read").status, 200);
  EXPECT_EQ(get("/livez/serializable_read", "verbose").body, "[+]serializable_read ok\nok\n");
  EXPECT_EQ(get("/readyz", "exclude=data_corruption").status, 503);
  EXPECT_EQ(get("/readyz", "exclude=linearizable_read").status, 200);
  health.member.in_service = false;
  EXPECT_EQ(get("/readyz", "exclude=linearizable_read").status, 503) << "it is drained as well";
}

TEST_F(Pages, ALearnerIsReadyAndFailsOnlyItsOwnCheck) {
  health = {true, true, "", sound_member};
  EXPECT_EQ(get("/readyz/non_learner").status, 200);
  health.member.learner = true;
  EXPECT_EQ(get("/readyz/non_learner").status, 503);
  EXPECT_EQ(get("/readyz").status, 200);
}

TEST_F(Pages, UnknownChecksAreNotFound) {
  for (const char* path :
       {"/readyz/", "/readyz/x", "/readyzx", "/livez/non_learner", "/health/x"}) {
    EXPECT_EQ(get(path).status, 404) << path;
  }
}

TEST_F(Pages, AReasonIsEscaped) {
  health = {true, false, "a \"quoted\"\nreason"};
  EXPECT_EQ(get("/health").body,
            "{\"health\":\"false\",\"reason\":\"a \\\"quoted\\\"\\nreason\"}\n");
}

TEST_F(Pages, MetricsHaveTheirContentType) {
  EXPECT_EQ(get("/metrics").content_type, "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_EQ(get("/metrics").body, "aspen_x 1\n");
}

TEST_F(Pages, VersionNamesEtcdsAndOurs) {
  EXPECT_EQ(get("/version").body,
            "{\"etcdserver\":\"3.6.0\",\"etcdcluster\":\"3.6.0\",\"storage\":\"3.6.0\","
            "\"aspen\":\"1.2.3\"}\n");
}

TEST_F(Pages, AnOperatorServesNoEtcdAndSaysSo) {
  sources.versions = Versions::own_alone;
  EXPECT_EQ(get("/version").body, "{\"aspen\":\"1.2.3\"}\n");
  health = {true, true, ""};
  EXPECT_EQ(get("/readyz", "verbose").body, "[+]live ok\n[+]ready ok\nok\n");
  EXPECT_EQ(get("/readyz/linearizable_read").status, 404);
}

TEST_F(Pages, TheActorsAreShownWhereThereAreAny) {
  EXPECT_EQ(get("/actors").status, 404);
  EXPECT_EQ(get("/actors.json").status, 404);
  sources.actors = [] { return std::string("{}\n"); };
  EXPECT_EQ(get("/actors").content_type, "text/html; charset=utf-8");
  EXPECT_NE(get("/actors").body.find("actors.json"), std::string::npos);
  EXPECT_EQ(get("/actors.json").body, "{}\n");
  EXPECT_TRUE(takes_long("/actors.json"));
}

TEST_F(Pages, NothingElseIsServed) {
  EXPECT_EQ(get("/").status, 404);
  EXPECT_EQ(get("/metrics/").status, 404);
  EXPECT_EQ(page({"POST", "/metrics", ""}, sources).status, 405);
}

}  // namespace
}  // namespace aspen::net::http
