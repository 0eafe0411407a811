// Reads a client's address and certificate names from its connection.
#pragma once

#include <openssl/ssl.h>

#include <string_view>

#include "node/port/client_info.h"

namespace aspen::net::http {

// `ssl` has completed its handshake; null for a plaintext connection. Only the unix socket at
// `control_socket` is privileged.
[[nodiscard]] ClientInfo client_info(int socket, const SSL* ssl, std::string_view control_socket);

}  // namespace aspen::net::http
