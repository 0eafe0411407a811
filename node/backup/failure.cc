#include "node/backup/failure.h"

#include <system_error>
#include <utility>

namespace aspen::backup {

Failure refusal(std::string message, Code code) {
  return {client::Conclusion::refused, std::move(message), "", code};
}

std::string reason_of(const Error& error) {
  const bool of_system = error.code == Code::io_error || error.code == Code::permission_denied ||
                         error.code == Code::no_space || error.code == Code::not_found;
  if (of_system && error.detail != 0) {
    return std::generic_category().message(static_cast<int>(error.detail));
  }
  if (error.what[0] == '\0') return to_string(error.code);
  return error.what;
}

Failure file_failure(const std::string& path, const Error& error) {
  return refusal(path.empty() ? reason_of(error) : path + ": " + reason_of(error), error.code);
}

}  // namespace aspen::backup
