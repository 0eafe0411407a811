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

const char* kept_words(std::string_view text) {
  // Never destroyed: errors are printed until the very end.
  static Words& words = *std::make_unique<Words>().release();
  const std::string_view whole = text.substr(0, word_bytes_max);
  const actor::ThreadLockGuard guard(words.lock);
  const auto found = words.kept.find(whole);
  if (found != words.kept.end()) return found->c_str();
  if (words.kept.size() >= words_max)
    return "remote error (text dropped: too many distinct error texts)";
  return words.kept.emplace(whole).first->c_str();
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
