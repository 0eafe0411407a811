// Checks a state by its content: the checksums of its files, then every row of every kind, alone
// and against the rows that it refers to. The scrub runs it over the live state; a snapshot or
// backup passes it before it is sent, installed or counted.
//
// A value, for one thread. It keeps only the names of the files in memory, and reads sequentially
// except for keys that have a lease.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/kv/snapshot.h"
#include "node/port/state_store.h"

namespace aspen::kv {

class Audit {
 public:
  // Checks one file, or about `bytes_max` of rows. True: the whole state is checked. Each step may
  // get a newer view of the same store, so that no view has to be held for long.
  // Files that appear after the first step are left to the next audit.
  // Possible errors: corrupt, io_error, unsupported (a newer format).
  [[nodiscard]] Result<bool> step(const StateView& view, std::size_t bytes_max);
  // How many of the last step's bytes were written after the audit of the rows began. A caller that
  // pauses for those too may never catch up with the writer.
  [[nodiscard]] std::size_t newer_bytes() const noexcept { return newer_bytes_; }

 private:
  class Rows;

  // Every change has its version, and every version its change. Each side adds a hash to the sum
  // of its span of revisions, with opposite signs. Spans that a compaction reaches during the audit
  // are not compared.
  struct Ledger {
    Revision after = 0;  // the revisions are (after, through]
    Revision through = 0;
    std::array<std::uint64_t, 64> sums{};

    [[nodiscard]] Revision span() const noexcept;
    void add(Revision revision, std::uint64_t hash) noexcept;
    [[nodiscard]] bool balanced(Revision compact_revision) const noexcept;
  };

  std::optional<std::vector<std::string>> files_;  // still to be checked
  std::size_t newer_bytes_ = 0;
  std::optional<Ledger> ledger_;  // set when the files are done
  std::string next_row_;
  std::optional<std::string> last_key_;  // whose key row was compared with its versions
};

// All steps, over a view that does not change. Possible errors: as Audit::step.
[[nodiscard]] Result<void> audit(const StateView& view);

}  // namespace aspen::kv
