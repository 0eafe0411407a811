// The public headers give the names of the manual.
#include <type_traits>

#include "node/actors/include/aspen/durable.h"
#include "node/actors/include/aspen/durable_sim.h"
#include "node/actors/include/aspen/store.h"
#include "node/actors/include/aspen/store_client.h"

static_assert(std::is_same_v<aspen::DurableOptions, aspen::durable::DurableOptions>);
static_assert(std::is_same_v<aspen::SimStore, aspen::store::SimStore>);
static_assert(std::is_same_v<aspen::StoreClientOptions, aspen::net::StoreClientOptions>);
static_assert(std::is_same_v<aspen::StoreRef, aspen::store::StoreRef>);
