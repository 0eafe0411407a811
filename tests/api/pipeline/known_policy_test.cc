#include "node/api/pipeline/known_policy.h"

#include <gtest/gtest.h>

#include "node/api/pipeline/operations.h"

namespace aspen::pipeline {
namespace {

TEST(KnownPolicy, OfTheLeaseServiceOnlyARenewalPassesWhileThePolicyIsUnknown) {
  for (const Operation& operation : operations()) {
    if (operation.service != lease_service) continue;
    const StartCall start;
    RequestContext context;
    context.operation = &operation;
    context.principal.kind = Principal::Kind::client;
    context.policy_known = false;
    EXPECT_EQ(require_known_policy(&start, context).has_value(),
              operation.method == "LeaseKeepAlive")
        << operation.method;
  }
}

}  // namespace
}  // namespace aspen::pipeline
