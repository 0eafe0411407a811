// Reads a client's address and certificate names from its connection.
#pragma once

#include <openssl/ssl.h>

#include "node/port/client_info.h"

namespace aspen::net::http {

// `ssl` has completed its handshake; null for a plaintext connection.
[[nodiscard]] ClientInfo client_info(int socket, const SSL* ssl);

}  // namespace aspen::net::http
