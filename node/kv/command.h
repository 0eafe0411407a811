// A command as it stands in a log entry: a header stamped by the leader, and the request. The
// request is encoded once where it arrives and travels as text to the leader, which adds the
// header. The codec is part of the log's format: a newer format is refused by name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/kv/request.h"

namespace aspen::kv {

// Whom the answer belongs to: a boot of a node and its request. Unique in the cluster.
struct Origin {
  std::uint64_t boot = 0;
  std::uint64_t sequence = 0;
  friend bool operator==(const Origin&, const Origin&) noexcept = default;
};

struct CommandHeader {
  Origin origin;
  // When the leader proposed it: of what concerns leases by the lease clock, which decides what has
  // ended; of anything else by the wall clock, which decides nothing.
  std::uint64_t time_ms = 0;
  friend bool operator==(const CommandHeader&, const CommandHeader&) noexcept = default;
};

struct Command {
  CommandHeader header;
  Request request;
  std::optional<auth::Caller> caller{};  // only while auth is enabled
  friend bool operator==(const Command&, const Command&) = default;
};

// A command keeps the format that introduced it, so that a member that lacks it can say so.
inline constexpr std::uint8_t command_format_first = 1;
inline constexpr std::uint8_t command_format_auth = 4;  // also any command with a caller
// Any command above limits::ordinary_entry_bytes_max, and a transaction with a list of more than
// limits::txn_operations_max.
inline constexpr std::uint8_t command_format_large = 5;
inline constexpr std::size_t command_header_bytes = 1 + 8 + 8 + 8;

// What admission needs to know about a request, so that it never looks into the encoding.
struct CommandTraits {
  std::uint8_t format = command_format_first;  // every member has to understand it
  bool frees_space = false;                    // admitted although the disk or the quota is full
  bool uses_lease_clock = false;               // its header carries the lease clock's time
  bool changes_alarms = false;                 // admitted although this member is corrupt
  bool renews_leases = false;                  // the leader relays its result
};
[[nodiscard]] CommandTraits traits_of(const Request& request);
// Unlike traits_of(), it counts the caller and the size. Precondition: the text is not empty.
[[nodiscard]] std::uint8_t command_format_of(std::string_view encoded_request) noexcept;

// A caller stands in front of the request, so any request can be given one.
[[nodiscard]] std::string encode_caller(const auth::Caller& caller);
[[nodiscard]] std::string encode_request(const Request& request,
                                         const auth::Caller* caller = nullptr);
// Of a request without a caller. With a `source`, which ends with `text`, the values of puts are
// slices of it (PutRequest::shared_value).
// Possible errors: corrupt (malformed, nested deeper than limits::txn_depth_max).
[[nodiscard]] Result<Request> decode_request(std::string_view text, const Bytes* source = nullptr);
// The traits of an encoded request, with or without a caller. Possible errors: the same.
[[nodiscard]] Result<CommandTraits> decode_traits(const Bytes& request);

// Whose command this is, without decoding it; nothing if it is no command of a known format.
[[nodiscard]] std::optional<Origin> command_origin(const Bytes& bytes);

// One allocation. Precondition: encoded_request is what encode_request() gave.
[[nodiscard]] Bytes encode_command(const CommandHeader& header, std::string_view encoded_request);
enum class Values : std::uint8_t { copied, shared };
// Possible errors: corrupt, unsupported (a newer format; detail: its number).
[[nodiscard]] Result<Command> decode_command(const Bytes& bytes, Values values = Values::copied);

}  // namespace aspen::kv
