#include "node/backup/primary.h"

#include <sstream>

#include "node/base/checksum.h"

namespace aspen::backup {

std::string primary_text(const Primary& primary) {
  std::ostringstream out;
  out << "aspen-primary 1\ncluster " << to_hex(primary.cluster.value) << '\n';
  if (!primary.since.empty()) out << "since " << primary.since << '\n';
  for (const ClusterId id : primary.ancestors) out << "ancestor " << to_hex(id.value) << '\n';
  for (const Timeline& each : primary.timelines) {
    out << "timeline " << to_hex(each.cluster.value) << ' '
        << to_hex(static_cast<std::uint64_t>(each.after)) << ' ' << to_hex(each.nonce) << '\n';
  }
  const std::string text = out.str();
  return text + "checksum " + to_hex(checksum64(text)) + "\n";
}

std::optional<Primary> parse_primary(std::string_view text) {
  Primary primary;
  std::istringstream in{std::string(text)};
  for (std::string word; in >> std::hex >> word;) {
    if (word == "cluster") in >> primary.cluster.value;
    if (word == "since") in >> primary.since;
    if (ClusterId id; word == "ancestor" && in >> id.value) primary.ancestors.insert(id);
    if (Timeline each; word == "timeline" && in >> each.cluster.value >> each.after >> each.nonce)
      primary.timelines.push_back(each);
  }
  // This comparison covers the format, the syntax and the checksum.
  if (primary_text(primary) != text) return std::nullopt;
  return primary;
}

}  // namespace aspen::backup
