#include "node/cli/written_time.h"

namespace aspen::cli {

std::string time_in_name(UnixSeconds time) {
  std::string text = time_text(time);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text;
}

}  // namespace aspen::cli
