// The one table of replicated commands (command_table.cc). A command's row gives its tag, its
// format, its traits, and the functions that validate, encode, decode and apply it. command.h and
// validate.h look everything up there, so that no list can miss a command: an alternative of
// Request without a row does not compile.
//
// These are the look-ups that only this folder needs. The table is constant: any thread may call.
#pragma once

#include <cstdint>
#include <string_view>

#include "node/base/error.h"
#include "node/kv/request.h"

namespace aspen::kv {

class BatchBuilder;

// Begins the caller in front of a request. No command has this tag.
inline constexpr std::uint8_t caller_tag = 13;

// By the tag alone, to spare a decode. Precondition: encoded_request is not empty.
[[nodiscard]] bool is_erase(std::string_view encoded_request) noexcept;

// Whether it reads rows that only the state store can show, not a batch that is being built.
[[nodiscard]] bool reads_stored_rows(const Request& request);
// Precondition: it is no EraseRequest; the Store applies that one in several batches.
[[nodiscard]] Result<Response> apply_request(BatchBuilder& builder, const Request& request);

}  // namespace aspen::kv
