// Writes audit records as JSON lines. Requests only add to a bounded queue; when the disk is too
// slow or full, records are dropped, counted, and reported by a line of their own.
//
// The file is opened again when it was renamed or deleted, so log rotation needs no signal.
// Bound: limits::audit_queue_bytes_max.
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "node/api/pipeline/security.h"
#include "node/port/telemetry.h"

namespace aspen::security {

// One line of ASCII, with its end, whatever bytes the record holds.
[[nodiscard]] std::string audit_line(const pipeline::AuditRecord& record, WallTime time);

class AuditLog final : public pipeline::AuditSink {
 public:
  // "-" is the standard output. Possible errors: io_error (detail: errno).
  [[nodiscard]] static Result<std::unique_ptr<AuditLog>> open(const std::string& path,
                                                              const Clock& clock,
                                                              Telemetry& telemetry);
  struct Queue;
  // Use open().
  AuditLog(std::shared_ptr<Queue> queue, const Clock& clock);
  // Writes what waits, but gives up on a disk that hangs.
  ~AuditLog() override;
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  void record(pipeline::AuditRecord&& record) override;

 private:
  const std::shared_ptr<Queue> queue_;  // shared with the thread, which may outlive this
  const Clock& clock_;
  std::thread writer_;
};

}  // namespace aspen::security
