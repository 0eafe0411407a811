// Durable actors under SimNodes: each node's program connects to the same SimStore.
//
//   SimStore store(nodes.world());
//   nodes.add("a", {.program = [&](SimNode& node) {
//     use_store(node, store);
//     node.node().host<Account>("accounts");
//   }});
#pragma once

#include <utility>

#include "node/actors/durable/runtime.h"
#include "node/actors/remote/sim_nodes.h"
#include "node/actors/store/sim_store.h"

namespace aspen::durable {

// The node is the store's client of the same name, and reads the world's clock unless the options
// have another one. Possible errors: as for any node.
inline Result<void> use_store(remote::SimNode& node, store::SimStore& store,
                              DurableOptions options = {}) {
  const Result<store::StoreRef> client = store.connect(node.system(), node.setup.node.name);
  if (!client) return tl::unexpected<Error>(client.error());
  if (options.clock == nullptr) options.clock = &node.system().world();
  return use_store(node.node(), *client, std::move(options));
}

}  // namespace aspen::durable
