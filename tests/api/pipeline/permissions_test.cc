// Goal: every row of the table of operations is closed to a client without a login, and to a user
// without the role root unless it says otherwise. tests/interop/auth/auth_test.py covers the keys.
#include <gtest/gtest.h>

#include <set>

#include "node/api/pipeline/operations.h"
#include "node/auth/errors.h"
#include "tests/api/fake_backend.h"

namespace aspen::pipeline {
namespace {

TEST(Permissions, EveryOperationIsRefusedWithoutALoginAndWithoutTheRight) {
  auth::Update users;
  users.settings = {5, true, "a token key"};
  users.users = {{"root", "", true, 1, {"root"}}, {"user", "", true, 1, {}}};
  auth::PolicyBoard board;
  board.publish(std::make_shared<auth::Policy>(auth::Policy().with(users)));
  board.confirm_until(Instant::never());
  const SteadyClock clock;
  net::FakeBackend backend(clock);
  const Pipeline guarded(backend, Security{&board, &clock});
  const auto start = [&guarded](const Operation& operation, const std::string& name) {
    ClientInfo client;
    if (!name.empty()) client.certificate.emplace().common_name = name;
    RequestContext context{Instant::never(), std::make_shared<ClientInfo>(client), {}, &operation};
    const Result<void> started = guarded.start_call(context);
    return started ? Error() : started.error();
  };
  std::set<std::string> open;
  for (const Operation& row : operations()) {
    SCOPED_TRACE(std::string(row.service) + "/" + std::string(row.method));
    if (row.access == Access::anyone) {
      open.emplace(row.method);
    } else if (row.access == Access::owner) {
      EXPECT_NE(start(row, "root"), Error());
    } else {
      EXPECT_EQ(start(row, ""), auth::errors::user_empty);
      EXPECT_EQ(start(row, "unknown"), auth::errors::permission_denied);
      EXPECT_EQ(start(row, "user"),
                row.access == Access::admin ? auth::errors::permission_denied : Error());
      EXPECT_EQ(start(row, "root"), Error());
    }
  }
  EXPECT_EQ(open, (std::set<std::string>{"AuthStatus", "Authenticate", "Check",
                                         "ServerReflectionInfo", "Watch"}));
}

}  // namespace
}  // namespace aspen::pipeline
