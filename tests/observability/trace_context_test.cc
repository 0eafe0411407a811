#include "node/observability/trace_context.h"

#include <gtest/gtest.h>

#include <string>

#include "node/base/prng.h"

namespace aspen::observability {
namespace {

// The example of the W3C recommendation.
const std::string example = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

TEST(TraceContext, ReadsTheHeaderAlsoOfALaterVersion) {
  const TraceParent expected{{0x4bf92f3577b34da6, 0xa3ce929d0e0e4736}, 0x00f067aa0ba902b7, true};
  EXPECT_EQ(parse_traceparent(example), expected);
  EXPECT_EQ(parse_traceparent("cc" + example.substr(2) + "-more"), expected);
  EXPECT_FALSE(parse_traceparent(example.substr(0, 53) + "02").value().sampled);
}

TEST(TraceContext, IgnoresAnInvalidHeader) {
  for (const std::string& header :
       {std::string(), example.substr(1), example + "-more", "ff" + example.substr(2),
        "cc" + example.substr(2) + "0", "00-" + std::string(32, '0') + example.substr(35),
        example.substr(0, 36) + std::string(16, '0') + "-01", "00-4B" + example.substr(5)}) {
    EXPECT_FALSE(parse_traceparent(header).has_value()) << header;
  }
}

TEST(TraceContext, AcceptsAChangedByteOnlyIfItIsAHexDigit) {
  Prng prng(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string header = example;
    const std::size_t at = prng.below(header.size());
    header[at] = static_cast<char>(prng.below(256));
    const std::string_view allowed = example[at] == '-' ? "-" : "0123456789abcdef";
    ASSERT_EQ(parse_traceparent(header).has_value(),
              allowed.find(header[at]) != std::string_view::npos)
        << header;
  }
}

}  // namespace
}  // namespace aspen::observability
