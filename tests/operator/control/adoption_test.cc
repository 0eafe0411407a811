// Objects in the forms of earlier releases, as passes find them. plan/pod_design_test.cc has the
// StatefulSets that those releases really wrote.
#include <gtest/gtest.h>

#include "operator/plan/pod_design.h"
#include "tests/operator/control/text_issuer.h"
#include "tests/operator/control/workload_fixture.h"

namespace aspen::control {
namespace {

using OldObjects = WorkloadTest;

TEST_F(OldObjects, AStatefulSetGetsTheDesignOfItsPods) {
  world_.ask_for(3, {{"version", "0.5.0"}});
  Json old = workload();
  old["metadata"]["annotations"].erase(plan::design_annotation);
  world_.kube.put(resources::stateful_sets, old);
  world_.defaults.image_repository = "other/node";
  world_.begin_anew();
  passes();
  EXPECT_TRUE(workload()["metadata"]["annotations"].contains(plan::design_annotation));
  EXPECT_EQ(workload()["spec"], old["spec"]);
  EXPECT_EQ(pods_ended(), 0U);
}

TEST_F(OldObjects, APendingRequestCanBeTakenBack) {
  begin_expansion("100Ti");
  edit_claim(1, R"({"metadata": {"annotations": {"aspen.io/storage-size": null}}})");
  passes();
  ask_for_size("100Gi");
  exchange_workload();
  EXPECT_EQ(size_of(1), "100Gi");
  EXPECT_EQ(pods_ended(), 0U);
}

TEST_F(OldObjects, AShortLivedCaIsRenewedUnderItsKey) {
  const auto exchange = [this] {
    for (int i = 0; i < 5; ++i) {
      passes(5);
      world_.take_files();
      world_.clock.advance(std::chrono::hours(25));
    }
    return world_.kube.get(resources::secrets, name_of("c-ca"));
  };
  TextIssuer issuer(world_);
  world_.ask_for(3, TextIssuer::wish());
  passes();
  const std::string issued = issuer.sign();
  Json secret = exchange();
  const SecretContent today = read_secret(secret).value();
  Json own = parse_json(today.authorities).value();
  own["to"] = own["to"].get<std::int64_t>() - 1;
  secret["data"]["ca.crt"] = encode_base64(to_text(own) + "\n");
  secret["data"]["tls.crt"] = encode_base64(to_text(own) + "\n" + issued);
  world_.kube.put(resources::secrets, secret);
  const SecretContent renewed = read_secret(exchange()).value();
  EXPECT_EQ(renewed.pair.certificate, today.pair.certificate);
  EXPECT_EQ(renewed.pair.key, today.pair.key);
  EXPECT_EQ(pods_ended(), 0U);
}

}  // namespace
}  // namespace aspen::control
