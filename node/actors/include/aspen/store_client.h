// A non-blocking client of an Aspen cluster: see node/actors/store_client/store_client.h.
#pragma once

#include <aspen/store.h>

#include "node/actors/store_client/store_client.h"

namespace aspen {

using net::connect_store;
using net::StoreClientOptions;

}  // namespace aspen
