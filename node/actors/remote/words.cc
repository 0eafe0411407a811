#include "node/actors/remote/words.h"

#include <string>
#include <utility>

#include "node/base/text.h"

namespace aspen::remote {

Error received_error(Code code, std::string_view text, std::uint64_t detail) {
  return fail(code, std::string(text.substr(0, word_bytes_max)), detail).value();
}

std::string with_option_names(std::string text) {
  using Names = std::pair<std::string_view, std::string_view>;
  for (const auto& [flag, option] : {Names{"--peer-secret-file", "secret"},
                                     Names{"--peer-tls-", "tls."}, Names{"--name", "name"}}) {
    replace_all(text, flag, option);
  }
  return text;
}

std::string log_line(std::string_view component, std::string_view message,
                     std::initializer_list<LogField> fields) {
  std::string line = std::string(component) + ": " + std::string(message);
  for (const LogField& field : fields) {
    line.append(" ").append(field.name).append("=").append(field.value);
  }
  return line;
}

}  // namespace aspen::remote
