// Typed calls to the Kubernetes API: what a request means, over a transport that only carries it.
// Every call waits for its turn in a client-side rate (100 a second, bursts of 200), and
// after a 429 as long as the server asks for.
//
// Objects are JSON as the server gives them, with apiVersion and kind also in the items of lists.
// Changes are made so that a second execution, which the transport may cause unseen, is harmless:
// by server-side apply, with preconditions, or with a fixed name (then `already_exists` means: go
// and look).
//
// Owner: the assembly; ports outlive it. Thread: any; calls block as the transport does.
#pragma once

#include <functional>
#include <mutex>
#include <nlohmann/json.hpp>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "node/port/clock.h"
#include "node/port/telemetry.h"
#include "operator/kube/api_error.h"
#include "operator/kube/names.h"
#include "operator/kube/packed_object.h"
#include "operator/kube/token_bucket.h"
#include "operator/port/kube_transport.h"
#include "operator/port/sleeper.h"

namespace aspen::kube {

// What server-side apply calls us: once for specs, once for status.
inline constexpr std::string_view field_manager = "aspen-operator";
inline constexpr std::string_view status_field_manager = "aspen-operator-status";

struct Selection {
  std::string space{};  // empty: all namespaces
  std::string label_selector{};
  std::string field_selector{};
};

template <class Item>
struct ListOf {
  std::vector<Item> items;
  std::string resource_version;
};
using ObjectList = ListOf<Json>;
using PackedList = ListOf<PackedObject>;

enum class PatchType { merge, json };

struct Patch {
  PatchType type = PatchType::merge;
  Json body{};
  std::string subresource{};  // "status", or empty
};

enum class Propagation { background, foreground, orphan };

struct RemoveOptions {
  std::string uid{};               // empty: any
  std::string resource_version{};  // empty: any
  Propagation propagation = Propagation::background;
  // Without waiting for whoever runs it: the object goes at once.
  bool at_once = false;
};

class KubeApi {
 public:
  struct Ports {
    KubeTransport& transport;
    const Clock& clock;
    Sleeper& sleeper;
    Telemetry& telemetry;
  };
  explicit KubeApi(const Ports& ports);
  KubeApi(const KubeApi&) = delete;
  KubeApi& operator=(const KubeApi&) = delete;

  // A quorum read, past every cache: what an irreversible step looks at.
  [[nodiscard]] ApiResult<Json> get(const ApiResource& resource, const NamespacedName& name,
                                    const std::stop_token& stop);
  // The last lines of a container's log, each behind its timestamp.
  [[nodiscard]] ApiResult<std::string> log_tail(const NamespacedName& pod,
                                                const std::string& container,
                                                const std::stop_token& stop);
  // All pages of the newest state (resourceVersion is never set), at most
  // limits::kube_objects_max. Begins once more if the server forgot a continuation.
  [[nodiscard]] ApiResult<ObjectList> list(const ApiResource& resource, const Selection& selection,
                                           const std::stop_token& stop);

  // The same for a cache: in small pages, so that few objects are parsed at a time.
  [[nodiscard]] ApiResult<PackedList> list_packed(const ApiResource& resource,
                                                  const Selection& selection,
                                                  const std::stop_token& stop);

  // The whole intent, by force; creates what is absent. With metadata.uid in `object`: only that
  // one (`conflict` if there is another or none, `not_found` never); with
  // metadata.resourceVersion: only over that version (`conflict`). Gives the object as it is then.
  [[nodiscard]] ApiResult<Json> apply(const ApiResource& resource, const Json& object,
                                      const std::stop_token& stop);
  // The same for the status subresource. Possible error: not_found, there must be an object.
  [[nodiscard]] ApiResult<Json> apply_status(const ApiResource& resource, const Json& object,
                                             const std::stop_token& stop);
  [[nodiscard]] ApiResult<Json> patch(const ApiResource& resource, const NamespacedName& name,
                                      const Patch& patch, const std::stop_token& stop);
  // A dry run of create(). Admission comes before the check that the name is free.
  [[nodiscard]] ApiResult<Json> try_create(const ApiResource& resource, const Json& object,
                                           const std::stop_token& stop);
  [[nodiscard]] ApiResult<Json> create(const ApiResource& resource, const Json& object,
                                       const std::stop_token& stop);
  // PUT. With metadata.resourceVersion: only over that version.
  [[nodiscard]] ApiResult<Json> replace(const ApiResource& resource, const Json& object,
                                        const std::stop_token& stop);
  // `not_found` is an error here as elsewhere; so is `conflict`: another uid or version.
  [[nodiscard]] ApiResult<void> remove(const ApiResource& resource, const NamespacedName& name,
                                       const RemoveOptions& options, const std::stop_token& stop);
  // Removes the pod of this uid as a drain does, if its PodDisruptionBudget allows it; otherwise
  // `over_budget`. No version is asked for: a budget counts a disruption before it is compared, and
  // would keep the next one away for two minutes.
  [[nodiscard]] ApiResult<void> evict(const NamespacedName& pod, const std::string& uid,
                                      const std::stop_token& stop);

  struct WatchRequest {
    Selection selection;
    std::string resource_version;
    Duration timeout{};  // after which the server ends it
  };
  // Lines of the stream, each an event as JSON text. Ends without an error when the server ends the
  // stream or `take` gives false.
  [[nodiscard]] ApiResult<void> watch(const ApiResource& resource, const WatchRequest& request,
                                      const std::stop_token& stop,
                                      const std::function<bool(std::string_view)>& take);

  // The same with a limit of time for each call, and without waiting for a turn: for the lease,
  // which is worth nothing when it is late. Precondition: `timeout` > 0.
  struct Timed {
    KubeApi& api;
    Duration timeout;
    [[nodiscard]] ApiResult<Json> get(const ApiResource& resource, const NamespacedName& name,
                                      const std::stop_token& stop);
    [[nodiscard]] ApiResult<Json> create(const ApiResource& resource, const Json& object,
                                         const std::stop_token& stop);
    [[nodiscard]] ApiResult<Json> replace(const ApiResource& resource, const Json& object,
                                          const std::stop_token& stop);
  };
  [[nodiscard]] Timed within(Duration timeout) { return Timed{*this, timeout}; }

 private:
  ApiResult<KubeReply> send(const KubeRequest& request, const std::stop_token& stop);
  ApiResult<Json> send_for_object(const KubeRequest& request, const std::stop_token& stop);
  ApiResult<Json> send_apply(const KubeRequest& request, const std::stop_token& stop);
  template <class Item>
  ApiResult<ListOf<Item>> list_once(const ApiResource& resource, const Selection& selection,
                                    const std::stop_token& stop);
  template <class Item>
  ApiResult<ListOf<Item>> list_all(const ApiResource& resource, const Selection& selection,
                                   const std::stop_token& stop);
  ApiResult<void> wait_for_turn(const KubeRequest& request, const std::stop_token& stop);
  void count(KubeMethod method, int status, Instant began);
  // The server has too much to do: all calls wait so long.
  void hold(Duration wait);

  Ports ports_;
  std::mutex mutex_;
  TokenBucket bucket_;
  Instant not_before_{};
};

}  // namespace aspen::kube
