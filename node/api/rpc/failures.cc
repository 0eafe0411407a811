#include "node/api/rpc/failures.h"

#include <chrono>

#include "node/auth/errors.h"
#include "node/kv/errors.h"

namespace aspen::rpc {
namespace {

// A shorter deadline is the client's choice. A little less than the common timeout of one second.
constexpr Duration fair_wait = std::chrono::milliseconds(900);

// Not the status, which probes ask of a member that is still starting.
bool serves_applications(const pipeline::Operation& operation) noexcept {
  const std::string_view service = operation.service;
  return service == pipeline::kv_service || service == pipeline::watch_service ||
         service == pipeline::lease_service || service == pipeline::lock_service ||
         service == pipeline::election_service || operation.method == "Authenticate";
}

}  // namespace

std::optional<Incident> incident_of(const pipeline::Operation& operation, const Error& error,
                                    Duration took) noexcept {
  if (error.code == Code::ok || auth::errors::is_limit(error) ||
      error == kv::errors::change_too_large) {
    return std::nullopt;
  }
  if (error == too_many_streams) return Incident::stream_limit;
  if (!serves_applications(operation)) return std::nullopt;
  if (error == kv::errors::response_too_large) return Incident::size_limit;
  if (error.code == Code::overloaded) return Incident::overloaded;
  if (error.code == Code::no_space) return Incident::no_space;
  // A stream or a lock lasts until its client leaves.
  const bool abandoned = error.code == Code::cancelled && operation.shape == pipeline::Shape::unary;
  if (abandoned || error.code == Code::timed_out || error.code == Code::deadline_before_send) {
    return took >= fair_wait ? std::optional(Incident::timeout) : std::nullopt;
  }
  const bool unavailable = outcome_unknown(error.code) || durability_failure(error.code) ||
                           error.code == Code::no_leader || error.code == Code::overwritten ||
                           error.code == Code::unavailable || error.code == Code::uninitialised;
  return unavailable ? std::optional(Incident::unavailable) : std::nullopt;
}

}  // namespace aspen::rpc
