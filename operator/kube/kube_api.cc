#include "operator/kube/kube_api.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "operator/kube/fields.h"

namespace aspen::kube {
namespace {

constexpr TokenBucket::Rate client_rate{100, 200};
constexpr Duration hold_max = std::chrono::seconds(30);
// As many as the cache may hold, if none had more than ten objects.
constexpr std::size_t pages_max = limits::kube_objects_max / 10;
constexpr const char* json_type = "application/json";
constexpr const char* apply_type = "application/apply-patch+yaml";

const char* name_of(Propagation propagation) {
  switch (propagation) {
    case Propagation::background:
      return "Background";
    case Propagation::foreground:
      return "Foreground";
    case Propagation::orphan:
      return "Orphan";
  }
  ASPEN_UNREACHABLE();
}

bool is_success(int status) {
  return status >= 200 && status <= 299;
}

ApiError unexpected(const char* what) {
  ApiError error;
  error.kind = ApiErrorKind::unexpected;
  error.message = what;
  return error;
}

void add_selection(const Selection& selection, KubeRequest& request) {
  if (!selection.label_selector.empty()) {
    request.query.emplace_back("labelSelector", selection.label_selector);
  }
  if (!selection.field_selector.empty()) {
    request.query.emplace_back("fieldSelector", selection.field_selector);
  }
}

KubeRequest request_with_body(KubeMethod method, std::string path, const Json& body) {
  KubeRequest request;
  request.method = method;
  request.path = std::move(path);
  request.content_type = json_type;
  request.body = to_text(body);
  return request;
}

KubeRequest get_request(const ApiResource& resource, const NamespacedName& name) {
  ASPEN_ASSERT(!name.name.empty());
  KubeRequest request;
  request.path = path_of(resource, name);
  return request;
}

KubeRequest create_request(const ApiResource& resource, const Json& object) {
  const NamespacedName name = namespaced_name(object);
  ASPEN_ASSERT(!name.name.empty());
  auto request = request_with_body(KubeMethod::post, path_of(resource, {name.space, {}}), object);
  request.query.emplace_back("fieldManager", field_manager);
  return request;
}

KubeRequest replace_request(const ApiResource& resource, const Json& object) {
  const NamespacedName name = namespaced_name(object);
  ASPEN_ASSERT(!name.name.empty());
  auto request = request_with_body(KubeMethod::put, path_of(resource, name), object);
  request.query.emplace_back("fieldManager", field_manager);
  return request;
}

struct Applied {
  std::string_view manager;
  const char* subresource;
};

KubeRequest apply_request(const ApiResource& resource, const Json& object, const Applied& as) {
  const NamespacedName name = namespaced_name(object);
  ASPEN_ASSERT(!name.name.empty());
  // The server refuses an intent that says who manages it.
  ASPEN_ASSERT(field(object, {"metadata", "managedFields"}) == nullptr);
  auto request =
      request_with_body(KubeMethod::patch, path_of(resource, name) + as.subresource, object);
  request.content_type = apply_type;
  request.query.emplace_back("fieldManager", as.manager);
  request.query.emplace_back("force", "true");
  return request;
}

// What the server leaves out of the items of lists.
void complete(const ApiResource& resource, Json& item) {
  if (!item.contains("apiVersion")) item["apiVersion"] = api_version(resource);
  if (!item.contains("kind")) item["kind"] = resource.kind;
}

void add_item(const ApiResource&, Json item, ObjectList& list) {
  list.items.push_back(std::move(item));
}
void add_item(const ApiResource& resource, Json item, PackedList& list) {
  list.items.emplace_back(resource, std::move(item));
}

}  // namespace

KubeApi::KubeApi(const Ports& ports) : ports_(ports), bucket_(client_rate) {}

ApiResult<void> KubeApi::wait_for_turn(const KubeRequest& request, const std::stop_token& stop) {
  Duration wait{};
  if (request.timeout == Duration{0}) {
    const std::lock_guard lock(mutex_);
    const Instant now = ports_.clock.now();
    wait = std::max(bucket_.reserve(now), not_before_ - now);
  }
  const bool stopped = wait > Duration{0} ? ports_.sleeper.sleep(wait, stop) == SleepEnd::stopped
                                          : stop.stop_requested();
  if (!stopped) return {};
  ApiError error;
  error.kind = ApiErrorKind::cancelled;
  error.message = std::string("stopped before ") + name_of(request.method);
  return tl::unexpected(error);
}

void KubeApi::count(KubeMethod method, int status, Instant began) {
  const bool answered = status >= 100 && status <= 599;
  ports_.telemetry
      .counter({"aspen_operator_rest_client_requests_total",
                "Requests to the Kubernetes API, by method and HTTP status (error: no response).",
                {{"method", name_of(method)},
                 {"code", answered ? std::to_string(status) : std::string("error")}}})
      .add(1);
  ports_.telemetry
      .histogram({"aspen_operator_rest_client_request_duration_seconds",
                  "Latency of requests to the Kubernetes API, excluding watches.",
                  {{"method", name_of(method)}}},
                 Buckets::request_seconds)
      .observe(std::chrono::duration<double>(ports_.clock.now() - began).count());
}

ApiResult<KubeReply> KubeApi::send(const KubeRequest& request, const std::stop_token& stop) {
  if (auto turn = wait_for_turn(request, stop); !turn) return tl::unexpected(turn.error());
  const Instant began = ports_.clock.now();
  auto reply = ports_.transport.send(request, stop);
  count(request.method, reply ? reply->status : 0, began);
  if (!reply) return tl::unexpected(error_of(request.method, reply.error()));
  if (is_success(reply->status)) return std::move(*reply);
  const ApiError error = error_of(request.method, *reply);
  if (error.kind == ApiErrorKind::throttled) hold(error.retry_after);
  return tl::unexpected(error);
}

void KubeApi::hold(Duration wait) {
  const std::lock_guard lock(mutex_);
  not_before_ = std::max(not_before_, ports_.clock.now() + std::min(wait, hold_max));
}

ApiResult<Json> KubeApi::send_for_object(const KubeRequest& request, const std::stop_token& stop) {
  auto reply = send(request, stop);
  if (!reply) return tl::unexpected(reply.error());
  auto object = parse_json(reply->body);
  if (object && object->is_object()) return std::move(*object);
  ApiError error = unexpected("the response is not a JSON object");
  // What was asked for was done; what came of it is not known.
  if (request.method != KubeMethod::get) error.kind = ApiErrorKind::unknown_outcome;
  error.status = reply->status;
  return tl::unexpected(error);
}

ApiResult<Json> KubeApi::get(const ApiResource& resource, const NamespacedName& name,
                             const std::stop_token& stop) {
  return send_for_object(get_request(resource, name), stop);
}

ApiResult<std::string> KubeApi::log_tail(const NamespacedName& pod, const std::string& container,
                                         const std::stop_token& stop) {
  KubeRequest request = get_request(resources::pods, pod);
  request.path += "/log";
  request.query = {{"container", container}, {"tailLines", "20"}, {"timestamps", "true"}};
  request.timeout = std::chrono::seconds(5);  // the kubelet may be unreachable
  auto reply = send(request, stop);
  if (!reply) return tl::unexpected(reply.error());
  return std::move(reply->body);
}

template <class Item>
ApiResult<ListOf<Item>> KubeApi::list_all(const ApiResource& resource, const Selection& selection,
                                          const std::stop_token& stop) {
  auto list = list_once<Item>(resource, selection, stop);
  // Only a continuation can be gone, as no version is asked for.
  if (!list && list.error().kind == ApiErrorKind::gone) {
    list = list_once<Item>(resource, selection, stop);
  }
  return list;
}

ApiResult<ObjectList> KubeApi::list(const ApiResource& resource, const Selection& selection,
                                    const std::stop_token& stop) {
  return list_all<Json>(resource, selection, stop);
}

ApiResult<PackedList> KubeApi::list_packed(const ApiResource& resource, const Selection& selection,
                                           const std::stop_token& stop) {
  return list_all<PackedObject>(resource, selection, stop);
}

template <class Item>
ApiResult<ListOf<Item>> KubeApi::list_once(const ApiResource& resource, const Selection& selection,
                                           const std::stop_token& stop) {
  constexpr bool packs = std::is_same_v<Item, PackedObject>;
  constexpr std::size_t page_size = packs ? limits::kube_list_page / 10 : limits::kube_list_page;
  ListOf<Item> list;
  std::string next;
  // A page may be empty and not the last, where what it had is filtered out.
  for (std::size_t pages = 0; pages == 0 || !next.empty(); ++pages) {
    if (pages == pages_max) return tl::unexpected(unexpected("a list has too many pages"));
    KubeRequest request;
    request.path = path_of(resource, {selection.space, {}});
    add_selection(selection, request);
    request.query.emplace_back("limit", std::to_string(page_size));
    if (!next.empty()) request.query.emplace_back("continue", next);
    auto page = send_for_object(request, stop);
    if (!page) return tl::unexpected(page.error());
    const auto items = page->find("items");
    const bool some = items != page->end() && items->is_array() && !items->empty();
    next = text_field(*page, {"metadata", "continue"});
    if (some) {
      if (list.items.size() + items->size() > limits::kube_objects_max) {
        return tl::unexpected(unexpected("a list has more objects than the cache may hold"));
      }
      for (Json& item : *items) {
        if (!item.is_object()) continue;
        complete(resource, item);
        add_item(resource, std::move(item), list);
      }
    }
    list.resource_version = version_of(*page);
  }
  if (list.resource_version.empty()) {
    return tl::unexpected(unexpected("a list has no resource version"));
  }
  return list;
}

ApiResult<Json> KubeApi::send_apply(const KubeRequest& request, const std::stop_token& stop) {
  auto applied = send_for_object(request, stop);
  if (applied || applied.error().kind != ApiErrorKind::invalid) return applied;
  // The server says so where there is another object of the name than the uid asks for.
  ApiError error = applied.error();
  if (error.message.find("metadata.uid") != std::string::npos) error.kind = ApiErrorKind::conflict;
  return tl::unexpected(error);
}

ApiResult<Json> KubeApi::apply(const ApiResource& resource, const Json& object,
                               const std::stop_token& stop) {
  return send_apply(apply_request(resource, object, {field_manager, ""}), stop);
}

ApiResult<Json> KubeApi::apply_status(const ApiResource& resource, const Json& object,
                                      const std::stop_token& stop) {
  return send_apply(apply_request(resource, object, {status_field_manager, "/status"}), stop);
}

ApiResult<Json> KubeApi::patch(const ApiResource& resource, const NamespacedName& name,
                               const Patch& patch, const std::stop_token& stop) {
  ASPEN_ASSERT(!name.name.empty());
  std::string path = path_of(resource, name);
  if (!patch.subresource.empty()) path += "/" + patch.subresource;
  auto request = request_with_body(KubeMethod::patch, std::move(path), patch.body);
  request.content_type = patch.type == PatchType::merge ? "application/merge-patch+json"
                                                        : "application/json-patch+json";
  request.query.emplace_back("fieldManager", field_manager);
  return send_for_object(request, stop);
}

ApiResult<Json> KubeApi::create(const ApiResource& resource, const Json& object,
                                const std::stop_token& stop) {
  return send_for_object(create_request(resource, object), stop);
}

ApiResult<Json> KubeApi::try_create(const ApiResource& resource, const Json& object,
                                    const std::stop_token& stop) {
  KubeRequest request = create_request(resource, object);
  request.query.emplace_back("dryRun", "All");
  return send_for_object(request, stop);
}

ApiResult<Json> KubeApi::replace(const ApiResource& resource, const Json& object,
                                 const std::stop_token& stop) {
  return send_for_object(replace_request(resource, object), stop);
}

ApiResult<void> KubeApi::remove(const ApiResource& resource, const NamespacedName& name,
                                const RemoveOptions& options, const std::stop_token& stop) {
  ASPEN_ASSERT(!name.name.empty());
  Json body = {{"apiVersion", "v1"},
               {"kind", "DeleteOptions"},
               {"propagationPolicy", name_of(options.propagation)}};
  if (!options.uid.empty()) body["preconditions"]["uid"] = options.uid;
  if (!options.resource_version.empty()) {
    body["preconditions"]["resourceVersion"] = options.resource_version;
  }
  if (options.at_once) body["gracePeriodSeconds"] = 0;
  const auto reply =
      send(request_with_body(KubeMethod::remove, path_of(resource, name), body), stop);
  if (!reply) return tl::unexpected(reply.error());
  return {};
}

ApiResult<void> KubeApi::evict(const NamespacedName& pod, const std::string& uid,
                               const std::stop_token& stop) {
  ASPEN_ASSERT(!pod.name.empty() && !uid.empty());
  const Json body = {{"apiVersion", "policy/v1"},
                     {"kind", "Eviction"},
                     {"metadata", {{"name", pod.name}, {"namespace", pod.space}}},
                     {"deleteOptions", {{"preconditions", {{"uid", uid}}}}}};
  const std::string path = path_of(resources::pods, pod) + "/eviction";
  const auto reply = send(request_with_body(KubeMethod::post, path, body), stop);
  if (!reply) return tl::unexpected(reply.error());
  return {};
}

ApiResult<void> KubeApi::watch(const ApiResource& resource, const WatchRequest& asked,
                               const std::stop_token& stop,
                               const std::function<bool(std::string_view)>& take) {
  KubeRequest request;
  request.path = path_of(resource, {asked.selection.space, {}});
  add_selection(asked.selection, request);
  request.query.emplace_back("watch", "true");
  request.query.emplace_back("allowWatchBookmarks", "true");
  request.query.emplace_back("resourceVersion", asked.resource_version);
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(asked.timeout);
  request.query.emplace_back("timeoutSeconds", std::to_string(seconds.count()));
  if (auto turn = wait_for_turn(request, stop); !turn) return tl::unexpected(turn.error());
  const auto reply = ports_.transport.stream(request, stop, take);
  if (!reply) return tl::unexpected(error_of(KubeMethod::get, reply.error()));
  if (!is_success(reply->status)) return tl::unexpected(error_of(KubeMethod::get, *reply));
  return {};
}

ApiResult<Json> KubeApi::Timed::get(const ApiResource& resource, const NamespacedName& name,
                                    const std::stop_token& stop) {
  auto request = get_request(resource, name);
  request.timeout = timeout;
  return api.send_for_object(request, stop);
}

ApiResult<Json> KubeApi::Timed::create(const ApiResource& resource, const Json& object,
                                       const std::stop_token& stop) {
  auto request = create_request(resource, object);
  request.timeout = timeout;
  return api.send_for_object(request, stop);
}

ApiResult<Json> KubeApi::Timed::replace(const ApiResource& resource, const Json& object,
                                        const std::stop_token& stop) {
  auto request = replace_request(resource, object);
  request.timeout = timeout;
  return api.send_for_object(request, stop);
}

}  // namespace aspen::kube
