#include "operator/adapter/nodes/connections.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::adapter::nodes {

client::Outcome<Connections::Client> Connections::get(const std::string& endpoint,
                                                      const NodeCredentials& credentials) {
  const std::lock_guard lock(mutex_);
  const Instant now = clock_.now();
  const auto [first, last] = kept_.equal_range(endpoint);
  const auto found = std::find_if(first, last, [&credentials](const auto& entry) {
    return entry.second.credentials == credentials;
  });
  if (found != last) {
    found->second.used = now;
    return found->second.client;
  }
  client::Options options;
  options.endpoints = {endpoint};
  options.proxy = client::Proxy::none;
  options.credentials.ca = credentials.ca;
  options.credentials.cert = credentials.certificate;
  options.credentials.key = credentials.key;
  auto made = client::Client::create(options);
  if (!made) return tl::unexpected(made.error());
  Client client = std::move(*made);
  kept_.emplace(endpoint, Kept{client, credentials, now});
  let_go(now);
  return client;
}

void Connections::let_go(Instant now) {
  std::erase_if(kept_, [&](const auto& entry) { return now - entry.second.used > unused_max_; });
  if (kept_.size() <= count_max_) return;
  const auto oldest =
      std::ranges::min_element(kept_, {}, [](const auto& entry) { return entry.second.used; });
  kept_.erase(oldest);
  ASPEN_ASSERT(kept_.size() <= limits::node_connections_max);
}

void Connections::drop(const Client& client) {
  const std::lock_guard lock(mutex_);
  std::erase_if(kept_, [&client](const auto& entry) { return entry.second.client == client; });
}

std::size_t Connections::count() const {
  const std::lock_guard lock(mutex_);
  return kept_.size();
}

}  // namespace aspen::adapter::nodes
