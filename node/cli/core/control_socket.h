// The control socket of the node on this machine, found by its data directory.
#pragma once

#include <string>

#include "node/client/client.h"

namespace aspen::cli {

// The endpoint of the socket. Fails with what is wrong with the directory: it is not there, not
// readable, no node's, or its node does not run.
[[nodiscard]] client::Outcome<std::string> control_endpoint(const std::string& data_dir);

}  // namespace aspen::cli
