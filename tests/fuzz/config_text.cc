// The configuration file. The laws: it is taken or a line of it is named; each key has one value.
#include "node/server/config/config_file.h"

#include <set>

#include "tests/fuzz/target.h"

namespace aspen::fuzz::config_text {
namespace {

std::vector<std::string> seeds() {
  return {
      "# a node\nname = \"n1\"\ndata-dir = '/var/lib/aspen'\nsnapshot-entries = 1_000\n",
      "name = n1 ; old\nname = n2\ngrpc-reflection\n[default]\nlog-level = info # more\n",
      "listen = [\"a:1\"]\nratio = 1.5\nwhen = 2026-11-25\non = true\ntext = \"\"\"a\nb\"\"\"\n"};
}

void attempt(std::string_view input) {
  const auto config = config::parse_config_text(input);
  if (!config) {
    ASPEN_ASSERT(config.error().starts_with("line "));
    return;
  }
  std::set<std::string> keys;
  for (const config::FileSetting& setting : config->settings) {
    ASPEN_ASSERT(keys.insert(setting.key).second);
    ASPEN_ASSERT(setting.line > 0);
  }
  for (const std::string& warning : config->warnings) ASPEN_ASSERT(warning.starts_with("line "));
}

// The parser keeps a node with its place for each value.
const Target target{"config_text", seeds, attempt, {2048, 256 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::config_text
