#include "operator/api/backup.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/quantity.h"
#include "node/base/timestamp.h"
#include "operator/api/aspen_cluster.h"
#include "operator/api/json_text.h"

namespace aspen::api {

namespace {

// As the schema takes them at most.
constexpr std::size_t backup_message_max = 4096;

constexpr std::array<std::pair<BackupPhase, std::string_view>, 4> phases{{
    {BackupPhase::pending, "Pending"},
    {BackupPhase::running, "Running"},
    {BackupPhase::succeeded, "Succeeded"},
    {BackupPhase::failed, "Failed"},
}};

std::int64_t time_of(const Json& object, const char* name) {
  return parse_time(text_of(object, name)).value_or(0);
}

Backup::Status read_backup_status(const Json& status) {
  Backup::Status out;
  const std::string phase = text_of(status, "phase");
  for (const auto& [value, name] : phases) {
    if (phase == name) out.phase = value;
  }
  out.started_at = time_of(status, "startedAt");
  out.completed_at = time_of(status, "completedAt");
  out.file = text_of(status, "file");
  out.revision = number_of(status, "revision");
  out.size_bytes = number_of(status, "sizeBytes");
  out.member = text_of(status, "member");
  out.message = text_of(status, "message");
  out.cluster_id = text_of(status, "clusterId");
  out.restorable_from = time_of(status, "restorableFrom");
  out.restorable_until = time_of(status, "restorableUntil");
  return out;
}

// A copy under another name is a new request.
std::optional<Backup::Status> read_result(const Json& metadata) {
  const std::string text = text_of(child_of(metadata, "annotations"), result_annotation);
  const Json result = parse_json(text).value_or(Json());
  if (text_of(result, "name") != text_of(metadata, "name")) return std::nullopt;
  Backup backup;
  backup.status = read_backup_status(result);
  return backup.finished() ? std::optional(backup.status) : std::nullopt;
}

// By the labels and annotations with which these tools track their resources.
bool is_declared(const Json& metadata) {
  constexpr std::array marks{"argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance",
                             "app.kubernetes.io/instance", "kustomize.toolkit.fluxcd.io/name",
                             "meta.helm.sh/release-name"};
  return std::ranges::any_of(marks, [&metadata](const char* mark) {
    return child_of(metadata, "labels").contains(mark) ||
           child_of(metadata, "annotations").contains(mark);
  });
}

// What there is not is null, which takes it away: both are written as merge patches.
void put_text(Json& object, const char* name, const std::string& text) {
  object[name] = text.empty() ? Json() : Json(text.substr(0, backup_message_max));
}

void put_count(Json& object, const char* name, std::int64_t value) {
  object[name] = value == 0 ? Json() : Json(value);
}

void put_time(Json& object, const char* name, std::int64_t time) {
  object[name] = time == 0 ? Json() : Json(time_text(time));
}

}  // namespace

tl::expected<BackupPlace, std::string> decode_place(const Json& place, const std::string& path) {
  BackupPlace out;
  const Json& s3 = child_of(place, "s3");
  out.service_account = text_of(place, "serviceAccountName");
  if (!s3.empty()) {
    out.bucket =
        BackupPlace::Bucket{text_of(s3, "bucket"), text_of(s3, "endpoint"), text_of(s3, "region"),
                            text_of(s3, "secret"), text_of(s3, "caSecret")};
    const std::string style = text_of(s3, "addressingStyle");
    if (!style.empty()) out.bucket->addressing = style == "Virtual" ? "virtual" : "path";
    if (out.bucket->name.empty() || (out.bucket->secret.empty() && out.service_account.empty())) {
      return tl::unexpected(path +
                            ": s3.bucket is required, with either s3.secret or serviceAccountName");
    }
  }
  out.claim = text_of(place, "claim");
  out.path = text_of(place, "path");
  out.encryption_secret = text_of(place, "encryptionSecret");
  ASPEN_ASSERT(!out.bucket || !out.bucket->name.empty());
  ASPEN_ASSERT(!out.bucket || !out.bucket->secret.empty() || !out.service_account.empty());
  if (out.bucket.has_value() == out.claim.empty()) return out;
  return tl::unexpected(path + ": expected either s3 or claim");
}

tl::expected<BackupWish, std::string> decode_backup_wish(const Json& wish) {
  auto to = decode_place(child_of(wish, "to"), "spec.backup.to");
  if (!to) return tl::unexpected(to.error());
  BackupWish out{text_of(wish, "schedule"), backups_kept, *std::move(to), flag_of(wish, "changes")};
  const std::int64_t keep = number_of(wish, "keep");
  if (keep > 0 && keep <= 100'000) out.keep = static_cast<int>(keep);
  out.take_over = text_of(wish, "takeOver");
  out.time_zone = text_of(wish, "timeZone");
  if (wish.contains("keepFor")) {
    const Duration age = parse_duration(text_of(wish, "keepFor")).value_or(Duration());
    out.keep_for_seconds = std::chrono::ceil<std::chrono::seconds>(age).count();
    if (out.keep_for_seconds == 0) {
      return tl::unexpected(std::string("spec.backup.keepFor: expected a duration such as 30d"));
    }
  }
  ASPEN_ASSERT(out.keep > 0);
  ASPEN_ASSERT(out.keep_for_seconds >= 0);
  return out;
}

tl::expected<RestoreWish, std::string> decode_restore_wish(const Json& wish) {
  auto from = decode_place(child_of(wish, "from"), "spec.bootstrap.backup.from");
  if (!from) return tl::unexpected(from.error());
  ASPEN_ASSERT(from->bucket.has_value() == from->claim.empty());
  RestoreWish out{*std::move(from), text_of(wish, "name"), text_of(wish, "until"),
                  number_of(wish, "revision"), text_of(wish, "clusterId")};
  if (!out.until.empty() && !parse_time(out.until)) {
    return tl::unexpected(
        std::string("spec.bootstrap.backup.until: expected a time such as 2031-04-01T12:30:00Z"));
  }
  // The restore may run an older aspenctl, which accepts fewer spellings.
  if (const auto until = parse_time(out.until)) out.until = time_text(*until);
  ASPEN_ASSERT(out.until.empty() || out.until.ends_with('Z'));
  return out;
}

tl::expected<Backup, std::string> decode_backup(const Json& object) {
  if (!object.is_object()) return tl::unexpected(std::string("not an object"));
  const Json& metadata = child_of(object, "metadata");
  const Json& spec = child_of(object, "spec");
  Backup out;
  out.name = text_of(metadata, "name");
  out.space = text_of(metadata, "namespace");
  out.uid = text_of(metadata, "uid");
  out.cluster = text_of(spec, "cluster");
  if (out.name.empty() || out.space.empty() || out.uid.empty() || out.cluster.empty()) {
    return tl::unexpected(
        std::string("metadata.name, .namespace, .uid or spec.cluster is missing"));
  }
  if (spec.contains("to")) {
    auto to = decode_place(child_of(spec, "to"), "spec.to");
    if (!to) return tl::unexpected(to.error());
    out.to = *std::move(to);
  }
  out.status = read_backup_status(child_of(object, "status"));
  out.created_at = time_of(metadata, "creationTimestamp");
  out.result = read_result(metadata);
  out.declared = is_declared(metadata);
  ASPEN_ASSERT(!out.uid.empty() && !out.cluster.empty());
  ASPEN_ASSERT(!out.to || out.to->bucket.has_value() == out.to->claim.empty());
  return out;
}

void read_report(const std::string& text, Backup::Status& status) {
  const Json report = Json::parse(text, nullptr, false);
  if (!report.is_object()) return;
  status.file = text_of(report, "file");
  status.member = text_of(report, "member");
  status.revision = number_of(report, "revision");
  status.size_bytes = number_of(report, "state_bytes");
  status.restorable_from = time_of(report, "restorable_from");
  status.restorable_until = time_of(report, "restorable_until");
}

BackupRecord decode_backup_record(const Json& record) {
  if (!record.is_object()) return {};
  return {time_of(record, "scheduledAt"),    time_of(record, "succeededAt"),
          text_of(record, "file"),           number_of(record, "revision"),
          text_of(record, "message"),        time_of(record, "restorableFrom"),
          time_of(record, "restorableUntil")};
}

Json encode(const BackupRecord& record) {
  Json object = Json::object();
  put_time(object, "scheduledAt", record.scheduled_at);
  put_time(object, "succeededAt", record.succeeded_at);
  put_text(object, "file", record.file);
  put_count(object, "revision", record.revision);
  put_text(object, "message", record.message);
  put_time(object, "restorableFrom", record.restorable_from);
  put_time(object, "restorableUntil", record.restorable_until);
  ASPEN_ASSERT(object.size() == 7);
  return object;
}

Json encode(const Backup::Status& status) {
  const auto phase = static_cast<std::size_t>(status.phase);
  ASPEN_ASSERT(phase < phases.size() && phases[phase].first == status.phase);
  Json object{{"phase", phases[phase].second}};
  put_time(object, "startedAt", status.started_at);
  put_time(object, "completedAt", status.completed_at);
  put_text(object, "file", status.file);
  put_count(object, "revision", status.revision);
  put_count(object, "sizeBytes", status.size_bytes);
  put_text(object, "member", status.member);
  put_text(object, "message", status.message);
  put_text(object, "clusterId", status.cluster_id);
  put_time(object, "restorableFrom", status.restorable_from);
  put_time(object, "restorableUntil", status.restorable_until);
  ASPEN_ASSERT(object.size() == 11);
  return object;
}

std::string encode_result(const Backup& backup) {
  ASPEN_ASSERT(backup.finished());
  ASPEN_ASSERT(!backup.name.empty());
  Json result = {{"name", backup.name}};
  result.merge_patch(encode(backup.status));  // drops the nulls
  return result.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace aspen::api
