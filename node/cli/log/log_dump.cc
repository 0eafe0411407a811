#include "node/cli/log/log_dump.h"

#include <algorithm>
#include <ostream>

#include "node/backup/failure.h"
#include "node/cli/log/log_entry_json.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/wal/inspection.h"

namespace aspen::cli {
namespace {

using storage::wal::Inspection;

std::string file_and_offset(const LogDamage& damage) {
  return damage.file + " at byte " + std::to_string(damage.offset);
}

std::string index_range_text(const Inspection& log) {
  if (log.index.last() == log.index.floor()) return "no entries";
  return "entries " + std::to_string(log.index.floor().value + 1) + " to " +
         std::to_string(log.index.last().value);
}

// Returns the number of entries that could not be decoded.
Result<std::uint64_t> print_entries(const Inspection& log, Index from, Index to,
                                    std::ostream& out) {
  std::uint64_t undecoded = 0;
  std::size_t record = log.index.find(from).value_or(log.index.size());
  for (; record < log.index.size() && log.index.at(record).first <= to && out; ++record) {
    const auto entries = log.read_record(record);
    if (!entries) return tl::unexpected(entries.error());
    for (const Entry& entry : *entries) {
      if (entry.id.index < from || entry.id.index > to) continue;
      const LogEntryJson json = log_entry_json(entry);
      if (!json.decoded) ++undecoded;
      out << json.line;
    }
  }
  return undecoded;
}

}  // namespace

client::Outcome<Report> dump_log(const LogDumpArguments& arguments, std::ostream& out,
                                 std::ostream& err) {
  platform::posix::PosixFileSystem files(platform::posix::Access::read_only);
  const std::string node = data_directory::node_directory(files, arguments.data_directory);
  if (const auto foreign = data_directory::explain_foreign_log(files, node)) {
    err << "aspenctl: warning: " << *foreign << "\n";
  }
  const std::string directory = data_directory::log_directory_of(files, node);
  const auto log = storage::wal::inspect(files, directory);
  if (!log) {
    client::Failure failure = backup::file_failure(directory, log.error());
    if (log.error().code == Code::not_found) {
      failure.message +=
          ": expected the --data-dir of a cluster member. A restored or unconverted directory has "
          "no log until aspen-node or aspen-etcd has started on it";
    }
    return tl::unexpected(std::move(failure));
  }
  const Index from = std::max(Index(arguments.from), log->index.floor() + 1);
  const auto undecoded = print_entries(*log, from, Index(arguments.to), out);
  out.flush();
  if (!undecoded) return tl::unexpected(backup::file_failure(directory, undecoded.error()));
  if (const auto& damage = log->damage) {
    return tl::unexpected(backup::refusal("the log is corrupt: " + file_and_offset(*damage) + ": " +
                                              damage->what + "; " + index_range_text(*log) +
                                              " are readable",
                                          Code::corrupt));
  }
  const bool empty = from > std::min(Index(arguments.to), log->index.last());
  if (empty || (arguments.from != 0 && arguments.from < from.value)) {
    err << "aspenctl: the log holds " << index_range_text(*log) << "\n";
  }
  if (const auto& torn = log->torn) {
    err << "aspenctl: ignored a torn tail in " << file_and_offset(*torn)
        << ": a write is in progress, or a crash interrupted it\n";
  }
  if (*undecoded == 0) return Report{};
  return tl::unexpected(backup::refusal(
      "cannot decode " + std::to_string(*undecoded) +
          " of the entries (see their \"error\"): use the aspenctl of the member's release",
      Code::unsupported));
}

}  // namespace aspen::cli
