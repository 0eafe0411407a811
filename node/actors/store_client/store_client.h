// An Aspen cluster as the store of node/actors/store/store.h, over etcd's gRPC API.
//
// The client keeps one connection, and moves to the next endpoint when that breaks, falls silent or
// has no leader. It repeats a request within `timeout` if that is safe: a write only if it was
// certainly not applied. Certificate and token files are read again for each connection and login.
//
// Owner: its actor. Threads: one of its own does the I/O.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "node/actors/runtime/system.h"
#include "node/actors/store/store.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::net {

struct StoreClientOptions {
  // host:port, optionally with http:// or https://. All use TLS with one https://, `ca` or `cert`.
  std::vector<std::string> endpoints;
  // Paths of PEM files. Without `ca`, the system's authorities are trusted.
  std::string ca = {};
  std::string cert = {};
  std::string key = {};
  // Log in with a password, or with a file that holds a token, or else by the certificate.
  std::string user = {};
  std::string password = {};
  std::string token_file = {};
  Duration timeout = std::chrono::seconds(3);  // of a request, with its retries; at most 30 s
};

// Does not wait for a connection. Possible errors: invalid_argument (an option), not_found,
// permission_denied and failed_precondition (a file, which the text names), those of System::spawn.
[[nodiscard]] Result<store::StoreRef> connect_store(actor::System& system,
                                                    StoreClientOptions options);

}  // namespace aspen::net
