// The streams on which clients keep their leases.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/interop/etcd/differential_server.h"

namespace aspen::interop {

class LeaseStreams {
 public:
  LeaseStreams(const Stubs& stubs, Loop& loop);
  [[nodiscard]] Difference keep_alive(std::int64_t lease);

 private:
  Loop& loop_;
  std::array<std::vector<std::string>, servers> answers_;
  std::array<std::unique_ptr<Stream>, servers>
      streams_;  // last: they call back until they are gone
};

}  // namespace aspen::interop
