// Parses a transaction in the syntax of `etcdctl txn`: comparisons, success requests and failure
// requests, one per line, with an empty line after each section. Pure.
#pragma once

#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "etcd/rpc.pb.h"

namespace aspen::cli {

// The end of the text closes all open sections. An error names the line and what was expected.
[[nodiscard]] tl::expected<etcdserverpb::TxnRequest, std::string> parse_txn(std::string_view text);

}  // namespace aspen::cli
