// Files that users write by hand: configuration, secret, certificates, kubeconfig. All of them are
// read here. What they hold is decoded by base/written_text, as far as it is text.
//
// Any thread; both block on the file, on a pipe up to written_file_wait after each piece.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "node/base/error.h"

namespace aspen::platform::posix {

inline constexpr std::chrono::seconds written_file_wait{5};

// The file as it is; `bytes_max` bound it. Pipes are read to their end.
// Possible errors, each with words that go behind the file's name: not_found, permission_denied,
// invalid_argument (a folder, or too long; detail: bytes_max), io_error. Detail: errno.
[[nodiscard]] Result<std::string> read_written_bytes(const std::string& path,
                                                     std::size_t bytes_max);

// Its text as decode_written_text() gives it. Possible errors: those of both.
[[nodiscard]] Result<std::string> read_written_text(const std::string& path, std::size_t bytes_max);

}  // namespace aspen::platform::posix
