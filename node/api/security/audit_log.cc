#include "node/api/security/audit_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "node/api/pipeline/audit.h"
#include "node/base/base64.h"
#include "node/base/limits.h"
#include "node/base/timestamp.h"
#include "node/base/utf8.h"
#include "node/platform/json/json_text.h"
#include "node/port/thread_name.h"

namespace aspen::security {
namespace {

using Line = nlohmann::ordered_json;

constexpr Duration last_write_time = std::chrono::seconds(2);

std::string time_with_ms(WallTime time) {
  const std::int64_t ms = time.ns / 1'000'000;
  std::string text = time_text(ms / 1000);
  return text.insert(text.size() - 1, "." + std::to_string(1000 + ms % 1000).substr(1));
}

void put_key(Line& object, const std::string& name, const std::string& key) {
  if (is_valid_utf8(key)) {
    object[name] = key;
  } else {
    object[name + "_base64"] = encode_base64(key);
  }
}

std::size_t size_of(const pipeline::AuditRecord& record) {
  constexpr std::size_t overhead_bytes = 256;
  std::size_t bytes = overhead_bytes + record.principal.size();
  for (const auto& [name, value] : record.details) bytes += sizeof(std::string) + value.size();
  for (const auto& keys : record.keys)
    bytes += sizeof(keys) + keys.first.size() + keys.second.size();
  return bytes;
}

// A pipe without a reader is an error, not a wait.
int open_to_append(const std::string& path) {
  if (path == "-") return ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
  const int file =
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0600);
  if (file >= 0) ::fcntl(file, F_SETFL, O_APPEND);
  return file;
}

}  // namespace

std::string audit_line(const pipeline::AuditRecord& record, WallTime time) {
  Line line{{"time", time_with_ms(time)},
            {"principal", record.principal},
            {"address", record.address},
            {"operation", record.operation}};
  for (const auto& [name, value] : record.details) line[name] = value;
  for (const auto& [key, end] : record.keys) {
    Line range;
    put_key(range, "key", key);
    if (!end.empty()) put_key(range, "range_end", end);
    line["keys"].push_back(std::move(range));
  }
  if (record.truncated) line["truncated"] = true;
  const Error& outcome = record.outcome;
  const bool throttled =
      outcome.code == Code::overloaded && record.operation.ends_with("/Authenticate");
  line["outcome"] = outcome.code == Code::ok                     ? "ok"
                    : outcome_unknown(outcome.code)              ? "unknown"
                    : throttled || pipeline::is_refusal(outcome) ? "denied"
                                                                 : "error";
  if (outcome.code != Code::ok) line["error"] = outcome.what;
  return platform::dump_json(line, platform::JsonStyle::compact_ascii) + '\n';
}

struct AuditLog::Queue {
  Queue(std::string its_path, int its_file, Counter& counter)
      : path(std::move(its_path)), file(its_file), dropped_total(&counter) {}
  ~Queue() { ::close(file); }
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  void drop(std::size_t lines) {
    dropped += lines;
    if (dropped_total != nullptr) dropped_total->add(static_cast<double>(lines));
  }
  void work();
  // Returns the part that was not written.
  [[nodiscard]] std::string_view write(std::string_view text);

  // The writer's own.
  const std::string path;
  int file;
  bool torn = false;  // the file ends within a line

  std::mutex mutex;  // of what follows
  std::condition_variable changed;
  std::vector<std::pair<pipeline::AuditRecord, WallTime>> records;
  std::size_t size_bytes = 0;
  std::size_t dropped = 0;  // since the last report
  Counter* dropped_total;   // null once the log is gone
  bool stopping = false;
  bool stopped = false;
};

std::string_view AuditLog::Queue::write(std::string_view text) {
  struct stat named {};
  struct stat opened {};
  const bool rotated = path != "-" && ::fstat(file, &opened) == 0 &&
                       (::stat(path.c_str(), &named) != 0 || named.st_ino != opened.st_ino);
  if (const int fresh = rotated ? open_to_append(path) : -1; fresh >= 0) {
    ::close(std::exchange(file, fresh));
    torn = false;
  }
  if (torn && ::write(file, "\n", 1) != 1) return text;
  torn = false;
  while (!text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) break;
    torn = text[static_cast<std::size_t>(written) - 1] != '\n';
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return text;
}

void AuditLog::Queue::work() {
  name_this_thread("audit");
  std::unique_lock lock(mutex);
  while (true) {
    changed.wait(lock, [this] { return stopping || !records.empty(); });
    if (records.empty()) break;
    const auto batch = std::exchange(records, {});
    const std::size_t lost = std::exchange(dropped, 0);
    size_bytes = 0;
    lock.unlock();
    std::string text;
    for (const auto& [record, time] : batch) text += audit_line(record, time);
    if (lost > 0) {
      const Line notice{{"time", time_with_ms(batch.back().second)}, {"dropped", lost}};
      text += platform::dump_json(notice) + '\n';
    }
    auto unwritten = static_cast<std::size_t>(std::ranges::count(write(text), '\n'));
    lock.lock();
    if (unwritten > 0 && lost > 0) {
      dropped += lost;  // that report is the last line
      --unwritten;
    }
    drop(unwritten);
  }
  stopped = true;
  changed.notify_all();
}

Result<std::unique_ptr<AuditLog>> AuditLog::open(const std::string& path, const Clock& clock,
                                                 Telemetry& telemetry) {
  const int file = open_to_append(path);
  if (file < 0) {
    return fail(Code::io_error, "cannot open the file", static_cast<std::uint64_t>(errno));
  }
  Counter& dropped = telemetry.counter(
      {"aspen_audit_dropped_total", "Audit records dropped because the log was slow or full."});
  return std::make_unique<AuditLog>(std::make_shared<Queue>(path, file, dropped), clock);
}

AuditLog::AuditLog(std::shared_ptr<Queue> queue, const Clock& clock)
    : queue_(std::move(queue)), clock_(clock), writer_([own = queue_] { own->work(); }) {}

AuditLog::~AuditLog() {
  std::unique_lock lock(queue_->mutex);
  queue_->stopping = true;
  queue_->changed.notify_all();
  const bool stopped =
      queue_->changed.wait_for(lock, last_write_time, [this] { return queue_->stopped; });
  queue_->dropped_total = nullptr;
  lock.unlock();
  stopped ? writer_.join() : writer_.detach();
}

void AuditLog::record(pipeline::AuditRecord&& record) {
  const std::size_t bytes = size_of(record);
  const WallTime now = clock_.wall();
  const std::lock_guard lock(queue_->mutex);
  if (queue_->size_bytes + bytes > limits::audit_queue_bytes_max) return queue_->drop(1);
  queue_->size_bytes += bytes;
  queue_->records.emplace_back(std::move(record), now);
  if (queue_->records.size() == 1) queue_->changed.notify_all();
}

}  // namespace aspen::security
