#include "node/actors/remote/words.h"

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "node/actors/runtime/detail/thread_lock.h"
#include "node/base/text.h"

namespace aspen::remote {

namespace {

struct Words {
  actor::ThreadLock lock;
  std::set<std::string, std::less<>> kept;
};

}  // namespace

Error received_error(Code code, std::string_view text, std::uint64_t detail) {
  constexpr std::size_t interned_max = 4096;
  constexpr std::size_t interned_bytes_max = 512;
  // Never destroyed: errors are printed until the very end.
  static Words& words = *std::make_unique<Words>().release();
  const actor::ThreadLockGuard guard(words.lock);
  auto found = words.kept.find(text);
  if (found == words.kept.end()) {
    if (words.kept.size() >= interned_max || text.size() > interned_bytes_max) {
      return fail(code, std::string(text.substr(0, word_bytes_max)), detail).value();
    }
    found = words.kept.emplace(text).first;
  }
  Error error{.code = code, .detail = detail};
  error.what = found->c_str();
  return error;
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
