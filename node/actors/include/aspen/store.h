// The requests of a key-value store, in the namespace aspen::store: see node/actors/store/store.h.
// For a store inside the program, open_store(); for a cluster, <aspen/store_client.h>.
#pragma once

#include "node/actors/embedded/embedded_store.h"
#include "node/actors/runtime/names.h"
#include "node/actors/store/store.h"

namespace aspen {

using storage::EmbeddedStoreOptions;
using storage::open_store;
using store::StoreRef;

}  // namespace aspen
