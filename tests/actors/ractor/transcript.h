// What two nodes of ractor_cluster 0.16.5 said to each other, recorded between them; the cookie is
// "cookie". A line is a frame: its direction (C dialled S), its kind, its bytes. In the second file
// the dialler has the cookie "wrong".
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "node/actors/ractor/wire.h"
#include "tests/support/checkout.h"

namespace aspen::ractor {

struct Line {
  bool from_dialler = false;
  std::string kind;
  std::string frame;

  [[nodiscard]] wire::Message message() const {
    const Result<wire::Message> message =
        wire::decode(std::string_view(frame).substr(wire::frame_head_bytes));
    EXPECT_TRUE(message.has_value()) << kind;
    return message.value_or(wire::Message());
  }
};

[[nodiscard]] inline std::vector<Line> transcript(const std::string& name) {
  std::ifstream file(in_checkout("tests/actors/ractor/transcripts/" + name + ".txt"));
  std::vector<Line> lines;
  std::string direction;
  std::string kind;
  std::string hex;
  while (file >> direction >> kind >> hex) {
    Line line{direction == "C>S", kind, {}};
    for (std::size_t i = 0; i < hex.size(); i += 2) {
      line.frame.push_back(static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16)));
    }
    lines.push_back(std::move(line));
  }
  EXPECT_FALSE(lines.empty()) << name;
  return lines;
}

[[nodiscard]] inline std::string frame_of(const wire::Message& message) {
  std::string frame;
  std::visit(
      [&frame]<class M>(const M& one) {
        if constexpr (!std::is_same_v<M, std::monostate>) append_frame(one, frame);
      },
      message);
  return frame;
}

}  // namespace aspen::ractor
