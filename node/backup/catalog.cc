#include "node/backup/catalog.h"

#include <sstream>

#include "node/base/checksum.h"

namespace aspen::backup {

std::string catalog_text(const Catalog& catalog) {
  std::ostringstream out;
  out << "aspen-catalog 1\n";
  for (const ClusterId owner : catalog.owners) out << "owner " << to_hex(owner.value) << '\n';
  for (const auto& [name, origin] : catalog.backups) {
    out << "backup " << name << ' ' << to_hex(origin.cluster.value) << ' ' << origin.revision
        << (origin.checked ? " checked\n" : " unchecked\n");
  }
  const std::string text = out.str();
  return text + "checksum " + to_hex(checksum64(text)) + "\n";
}

std::optional<Catalog> parse_catalog(std::string_view text) {
  Catalog catalog;
  std::istringstream in{std::string(text)};
  for (std::string word; in >> word;) {
    BackupOrigin origin;
    if (word == "owner") {
      in >> std::hex >> origin.cluster.value;
      catalog.owners.insert(origin.cluster);
    } else if (word == "backup") {
      std::string name;
      in >> name >> std::hex >> origin.cluster.value >> std::dec >> origin.revision >> word;
      origin.checked = word == "checked";
      catalog.backups[name] = origin;
    }
  }
  // This comparison covers the format, the syntax and the checksum.
  if (catalog_text(catalog) != text) return std::nullopt;
  return catalog;
}

}  // namespace aspen::backup
