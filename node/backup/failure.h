// How the library reports to its caller. It prints nothing: an operation returns a typed result or
// a Failure, whose code is for programs and whose message names the file and the next step.
#pragma once

#include <functional>
#include <string>

#include "node/base/error.h"
#include "node/client/client.h"

namespace aspen::backup {

// The client's types, so that a failed request keeps its endpoint and whether it took effect.
using client::Failure;
using client::Outcome;

// Receives progress and warnings of a long operation, on the thread that called the operation.
using Progress = std::function<void(const std::string& line)>;

[[nodiscard]] Failure refusal(std::string message, Code code = Code::invalid_argument);
// The text of a FileSystem error: the operating system's, if the error has an errno.
[[nodiscard]] std::string reason_of(const Error& error);
// "PATH: reason", with the error's code.
[[nodiscard]] Failure file_failure(const std::string& path, const Error& error);

}  // namespace aspen::backup
