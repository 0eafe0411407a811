// Goal: a user's text cannot forge a line or a field of the audit log.
#include "node/api/security/audit_log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>

namespace aspen::security {
namespace {

TEST(AuditLine, IsOneLineOfAsciiJsonForAnyBytes) {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text = "\",\"outcome\":\"ok\"}\n" + std::string(1, static_cast<char>(byte));
    const std::string line = audit_line(
        {text, text, "Put", {{"user", text}}, {{text, text}}, {Code::permission_denied, "no"}}, {});
    ASSERT_EQ(line.find('\n'), line.size() - 1);
    EXPECT_TRUE(std::all_of(line.begin(), line.end() - 1, [](char c) { return c >= ' '; })) << line;
    EXPECT_NE(nlohmann::json::parse(line).at("outcome"), "ok") << line;
  }
}

}  // namespace
}  // namespace aspen::security
