#include "operator/plan/pod_design.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "node/base/assert.h"
#include "operator/api/json_text.h"
#include "operator/plan/credentials.h"
#include "operator/plan/release.h"

namespace aspen::plan {

using api::Json;

namespace {

// No schema checks an annotation: whoever may edit the StatefulSet may have written anything.
std::optional<PodDesign> read_design(const Json* stateful_set) {
  if (stateful_set == nullptr) return std::nullopt;
  return parse_design(
      api::text_field(*stateful_set, {"metadata", "annotations", design_annotation}));
}

// Pods that end by themselves meanwhile must not begin with a release that the others do not
// understand: the design waits until somebody asks for one between them.
bool skips_release(const PodDesign& written, const api::Spec& spec) {
  return spec.image.empty() &&
         !release_between(api::text_of(written.asked, "version"), spec.version).empty();
}

// On the pods of revokes_by_restart(): the Present::list_version that they started with.
constexpr const char* list_version_annotation = "aspen.io/revocation-list";

// Members of 0.5.0 check the list only for new connections, and without authentication an open one
// has every right.
bool revokes_by_restart(const api::Cluster& cluster) {
  const std::string& version =
      cluster.spec.image.empty() ? cluster.spec.version : cluster.status.version;
  return is_before(version, "0.6.0") && !limits_certificates(cluster);
}

bool admits_revoked_clients(const Json& pod, const api::Cluster& cluster, const Present& present) {
  if (present.revocations.empty() || cluster.spec.tls != api::TlsMode::managed) return false;
  const std::string started_with =
      api::text_field(pod, {"metadata", "annotations", revocations_annotation});
  const bool predates_list =
      api::text_field(pod, {"metadata", "annotations", list_version_annotation}) !=
      present.list_version;
  return !has_volume(pod.at("spec"), crl_volume) ||
         (revokes_by_restart(cluster) && predates_list) ||
         (turns_auth_off(cluster) && started_with != restart_mark(cluster, present.revocations));
}

// On the pods of a roll to quic-or-tcp: the transport that it leaves, and the generation that asked
// for it. Pods of an earlier such roll thus count as outdated, as their containers may have
// restarted with another configuration since.
constexpr const char* former_transport_annotation = "aspen.io/former-transport";
constexpr const char* unknown_transport = "unknown";

bool configures(const PodDesign& design, const std::string& transport) {
  return design.config.find("peer-transport = \"" + transport + '"') != std::string::npos;
}

// The only transport of members that may still run; empty: all members accept both.
std::string exclusive_transport(const PodDesign& written, bool rolled) {
  if (written.config.find("peer-transport") == std::string::npos) return "tcp";
  const bool older = !written.asked.contains("image") &&
                     is_before(api::text_of(written.asked, "version"), "0.6.0");
  if (!older && configures(written, "quic")) return "quic";
  if (rolled) return {};
  const Json* const former =
      api::field(written.pod, {"metadata", "annotations", former_transport_annotation});
  if (former == nullptr || !former->is_string()) return unknown_transport;
  const auto& text = former->get_ref<const std::string&>();
  return text.substr(0, text.find('/'));
}

// The CRD admits no change between tcp and quic but by way of quic-or-tcp, so the user has asked
// for its plaintext fallback even if no pass has seen that spec.
PodDesign next_design(api::Cluster cluster, const Defaults& defaults, PodDesign written,
                      const Present& present) {
  using enum api::PeerTransport;
  api::PeerTransport& transport = cluster.spec.peer_transport;
  const bool has_tls = cluster.spec.tls == api::TlsMode::managed;
  const std::string running = has_tls ? "" : exclusive_transport(written, present.rolled);
  const bool stays_on_quic =
      transport == quic && running == unknown_transport && configures(written, "quic");
  ASPEN_ASSERT(cluster.asked.is_object());
  if (!running.empty() && running != (transport == tcp ? "tcp" : "quic")) {
    transport = quic_or_tcp;
    cluster.asked["peerTransport"] = "quic-or-tcp";
  }
  const bool suffices = renders_same_pods(written.asked, cluster, defaults) &&
                        !admits_revoked_clients(written.pod, cluster, present);
  if (suffices || skips_release(written, cluster.spec)) return written;
  PodDesign design = draw_pods(cluster, defaults);
  ASPEN_ASSERT(design.pod.contains("metadata"));
  // Safety: nobody has asked for a fallback, so an upgrade from 0.5.0 waits for the present roll.
  if (stays_on_quic && configures(design, "quic-or-tcp")) return written;
  if (transport == quic_or_tcp && !running.empty()) {
    design.pod["metadata"]["annotations"][former_transport_annotation] =
        running + "/" + std::to_string(cluster.generation);
  }
  if (revokes_by_restart(cluster) && !present.revocations.empty())
    design.pod["metadata"]["annotations"][list_version_annotation] = present.list_version;
  if (turns_auth_off(cluster) && !present.revocations.empty())
    design.pod["metadata"]["annotations"][revocations_annotation] =
        restart_mark(cluster, present.revocations);
  return design;
}

}  // namespace

PodDesign design_pods(const api::Cluster& cluster, const Defaults& defaults,
                      const Present& present) {
  std::optional<PodDesign> last = read_design(present.stateful_set);
  if (!last && present.remembered != nullptr) last = *present.remembered;
  return last ? next_design(cluster, defaults, *std::move(last), present)
              : draw_pods(cluster, defaults);
}

std::string container_text(const Json& pod, const char* name) {
  const Json& containers = api::list_field(pod, {"containers"});
  return containers.empty() ? std::string() : api::text_of(containers.front(), name);
}

bool has_volume(const Json& pod, const char* name) {
  const Json* const volumes = api::field(pod, {"volumes"});
  return volumes != nullptr && std::ranges::any_of(*volumes, [name](const Json& volume) {
           return api::text_of(volume, "name") == name;
         });
}

std::optional<PodDesign> parse_design(const std::string& text) {
  const Json written = api::parse_json(text).value_or(Json());
  const Json* const asked = api::field(written, {"asked"});
  const Json* const config = api::field(written, {"config"});
  const Json& pod = api::child_of(written, "pod");
  const Json& spec = api::child_of(pod, "spec");
  const bool runs = !container_text(spec, "name").empty() && !container_text(spec, "image").empty();
  const bool whole =
      runs && asked != nullptr && asked->is_object() && config != nullptr && config->is_string();
  if (!whole) return std::nullopt;
  return PodDesign{*asked, config->get<std::string>(), pod};
}

std::string to_text(const PodDesign& design) {
  ASPEN_ASSERT(design.asked.is_object() && design.pod.is_object());
  return Json{{"asked", design.asked}, {"config", design.config}, {"pod", design.pod}}.dump(
      -1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace aspen::plan
