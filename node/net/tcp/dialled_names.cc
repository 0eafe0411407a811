#include "node/net/tcp/dialled_names.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::net::tcp {

std::size_t DialledNames::begin(const std::string& name, std::vector<SocketAddress>& addresses) {
  ASPEN_ASSERT(!addresses.empty());
  if (dials_.size() >= dialled_names_max && !dials_.contains(name)) dials_.clear();
  const std::size_t began = dials_[name]++;
  const auto first = static_cast<std::ptrdiff_t>(began % addresses.size());
  std::rotate(addresses.begin(), addresses.begin() + first, addresses.end());
  return began;
}

void DialledNames::answered(const std::string& name, std::size_t began) {
  const auto found = dials_.find(name);
  if (found != dials_.end()) found->second = began;
}

}  // namespace aspen::net::tcp
