// Which address of a name a dial begins with: the next one at each dial, so that one that is silent
// does not hide the others, until one has answered.
//
// Owner: a transport. Bound: dialled_names_max names; beyond that all are forgotten.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "node/net/tcp/address.h"

namespace aspen::net::tcp {

inline constexpr std::size_t dialled_names_max = 1024;

class DialledNames {
 public:
  // Puts the addresses of a name in the order of this dial. Gives what answered() wants to know.
  [[nodiscard]] std::size_t begin(const std::string& name, std::vector<SocketAddress>& addresses);
  void answered(const std::string& name, std::size_t began);

 private:
  std::map<std::string, std::size_t> dials_;
};

}  // namespace aspen::net::tcp
