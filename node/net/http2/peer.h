// The client's side of a connection, as the gateway sees it.
//
// Thread: any, once it is made.
#pragma once

#include <openssl/ssl.h>

#include <memory>

#include "node/api/pipeline/caller.h"

namespace aspen::net::http2 {

// Of the socket `file`. `ssl` has shaken hands; null: the connection is in plaintext. What it gives
// outlives both.
[[nodiscard]] std::shared_ptr<const pipeline::Connection> peer_of(int file, const SSL* ssl);

}  // namespace aspen::net::http2
