#include "operator/api/standby.h"

#include <array>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "operator/api/aspen_cluster.h"
#include "operator/api/json_text.h"

namespace aspen::api {
namespace {

constexpr std::size_t standby_message_max = 4096;  // as the schema takes it at most
// By the numbers of ClusterRole.
constexpr std::array<std::string_view, 4> role_names{"Primary", "Demoted", "Standby", "Copying"};

tl::expected<StandbySource, std::string> read_standby_source(const Json& source) {
  StandbySource out{list_of_texts(source, "endpoints"), std::nullopt, text_of(source, "secret"),
                    text_of(source, "loginSecret")};
  std::erase(out.endpoints, "");
  if (out.endpoints.empty() != source.contains("backup"))
    return tl::unexpected<std::string>("spec.standby.source: expected either endpoints or backup");
  if (!out.endpoints.empty()) return out;
  auto place = decode_place(child_of(source, "backup"), "spec.standby.source.backup");
  if (!place) return tl::unexpected(place.error());
  ASPEN_ASSERT(place->bucket.has_value() == place->claim.empty());
  out.backup = *std::move(place);
  return out;
}

Json unless_empty(const std::string& text) {
  return text.empty() ? Json() : Json(text);
}

}  // namespace

tl::expected<StandbySpec, std::string> decode_standby_spec(const Json& spec) {
  const Json& promote = child_of(spec, "promote");
  StandbySpec out{std::nullopt,
                  text_of(child_of(spec, "demote"), "timelineId"),
                  text_of(child_of(spec, "failover"), "timelineId"),
                  parse_id(text_of(promote, "clusterId")),
                  text_of(promote, "token"),
                  number_of(spec, "replaceRevision")};
  ASPEN_ASSERT(!out.source);
  if (!spec.contains("source")) return out;
  auto source = read_standby_source(child_of(spec, "source"));
  if (!source) return tl::unexpected(source.error());
  ASPEN_ASSERT(source->endpoints.empty() == source->backup.has_value());
  out.source = *std::move(source);
  return out;
}

StandbyStatus decode_standby_status(const Json& status) {
  ASPEN_ASSERT(status.is_object() || status.is_null());  // as encode() gives it
  for (std::size_t role = 0; role < role_names.size(); ++role) {
    if (text_of(status, "role") != role_names[role]) continue;
    std::optional<std::int64_t> lag;
    if (status.contains("lagRevisions")) lag = number_of(status, "lagRevisions");
    return {static_cast<ClusterRole>(role),    number_of(status, "timeline"),
            text_of(status, "timelineId"),     text_of(status, "primaryId"),
            text_of(status, "demotionToken"),  lag,
            number_of(status, "lagSeconds"),   text_of(status, "message"),
            text_of(status, "refusedFailover")};
  }
  return {};
}

Json encode(const StandbyStatus& status) {
  if (!status.role) return {};
  ASPEN_ASSERT(static_cast<std::size_t>(*status.role) < role_names.size());
  const bool lags = is_standby(*status.role);
  const bool copies = *status.role == ClusterRole::copying;  // it may never have been in step
  return {{"role", role_names[static_cast<std::size_t>(*status.role)]},
          {"timeline", status.timeline},
          {"timelineId", unless_empty(status.timeline_id)},
          {"refusedFailover", unless_empty(status.refused_failover)},
          {"primaryId", unless_empty(status.primary_id)},
          {"demotionToken", unless_empty(status.demotion_token)},
          {"lagRevisions", lags && status.lag_revisions ? Json(*status.lag_revisions) : Json()},
          {"lagSeconds", lags && !copies ? Json(status.lag_seconds) : Json()},
          {"message", unless_empty(truncated(status.message, standby_message_max))}};
}

}  // namespace aspen::api
