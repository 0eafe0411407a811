// The public headers give the names of the manual.
#include <type_traits>

#include "node/durable/include/aspen/durable.h"
#include "node/durable/include/aspen/durable_sim.h"
#include "node/net/store_client/include/aspen/store_client.h"
#include "node/storage/embedded/include/aspen/store.h"

static_assert(std::is_same_v<aspen::DurableOptions, aspen::durable::DurableOptions>);
static_assert(std::is_same_v<aspen::SimStore, aspen::store::SimStore>);
static_assert(std::is_same_v<aspen::StoreClientOptions, aspen::net::StoreClientOptions>);
static_assert(std::is_same_v<aspen::StoreRef, aspen::store::StoreRef>);
