#include "node/actors/runtime/failure_log.h"

#include <cstdio>
#include <string_view>

#include "node/base/assert.h"

namespace aspen::actor {

SystemOptions with_failure_log(SystemOptions options, std::function<void(const std::string&)> log) {
  if (!log) log = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); };
  if (!options.on_exception) {
    options.on_exception = [log](std::string_view type, const char* what) {
      ASPEN_ASSERT(what != nullptr);
      log("actor " + std::string(type) + ": exception: " + what);
    };
  }
  if (!options.on_failure) {
    options.on_failure = [log](const FailureEvent& note) {
      log("actor " + (note.name.empty() ? std::string(note.type) : note.name) +
          (note.directive() == Directive::restart ? " is being restarted: "
                                                  : " will not be restarted: ") +
          (note.error.code == Code::ok ? "the actor stopped" : note.error.what));
    };
  }
  if (!options.on_give_up) {
    options.on_give_up = [log](const Error& error) {
      log(std::string("the actor system has terminated: ") + error.what);
    };
  }
  return options;
}

}  // namespace aspen::actor
