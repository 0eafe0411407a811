// Self-signed certificates, for etcd's --auto-tls and --peer-auto-tls. They encrypt, and prove no
// identity.
//
// Any thread; it blocks on the files.
#pragma once

#include <string>
#include <vector>

#include "node/base/error.h"

namespace aspen::net::tls {

// Keeps the files if they hold a valid certificate and its key. Otherwise it writes new ones, for
// server and client use, and creates their folders. `hosts`: names or IP addresses, without ports.
// Possible errors: invalid_argument (`years` is not 1 to 1000), io_error (detail: errno).
[[nodiscard]] Result<void> ensure_self_signed(const std::string& cert_file,
                                              const std::string& key_file,
                                              const std::vector<std::string>& hosts, int years);

}  // namespace aspen::net::tls
