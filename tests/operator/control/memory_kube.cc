#include "tests/operator/control/memory_kube.h"

#include <algorithm>

#include "tests/operator/kube_client/fakes.h"

namespace aspen::control {

namespace {

constexpr std::string_view status_end = "/status";
constexpr std::string_view eviction_end = "/eviction";

const char* verb_of(KubeMethod method) {
  switch (method) {
    case KubeMethod::get:
      return "GET";
    case KubeMethod::post:
      return "POST";
    case KubeMethod::put:
      return "PUT";
    case KubeMethod::patch:
      return "PATCH";
    case KubeMethod::remove:
      break;
  }
  return "DELETE";
}

KubeReply conflict(const std::string& what) {
  return reply_of(409, {{"kind", "Status"}, {"reason", "Conflict"}, {"message", what}});
}

// Maps are merged, everything else is replaced.
void merge(Json& into, const Json& from) {
  if (!into.is_object() || !from.is_object()) {
    into = from;
    return;
  }
  for (const auto& [key, value] : from.items()) merge(into[key], value);
}

// As a merge patch: null takes a field away.
void patch(Json& into, const Json& from) {
  if (!from.is_object()) {
    into = from;
    return;
  }
  if (!into.is_object()) into = Json::object();
  for (const auto& [key, value] : from.items()) {
    if (value.is_null()) {
      into.erase(key);
    } else {
      patch(into[key], value);
    }
  }
}

// Each of "name", "!name" or "name=value", parted by commas.
bool selects(const std::string& selector, const Json& object) {
  for (std::size_t begin = 0; begin < selector.size();) {
    const std::size_t end = std::min(selector.find(',', begin), selector.size());
    const std::string_view each = std::string_view(selector).substr(begin, end - begin);
    begin = end + 1;
    if (each.starts_with('!')) {
      if (field(object, {"metadata", "labels", each.substr(1)}) != nullptr) return false;
      continue;
    }
    const std::size_t equals = each.find('=');
    const std::string value = text_field(object, {"metadata", "labels", each.substr(0, equals)});
    const bool any = equals == std::string_view::npos && !value.empty();
    if (!any && (equals == std::string_view::npos || value != each.substr(equals + 1)))
      return false;
  }
  return true;
}

// Something that `wanted` asks for is another one in `present`.
std::optional<KubeReply> mismatch(const Json& present, const Json& wanted) {
  for (const char* name : {"uid", "resourceVersion"}) {
    const std::string asked = text_field(wanted, {name});
    if (!asked.empty() && asked != text_field(present, {"metadata", name})) return conflict(name);
  }
  return std::nullopt;
}

bool ends_with(const std::string& text, std::string_view end) {
  return text.size() >= end.size() && text.compare(text.size() - end.size(), end.size(), end) == 0;
}

// Whether the path names an object: an odd number of names follows the version.
bool names_object(const std::string& path) {
  const auto names = std::ranges::count(path, '/');
  const bool core = path.compare(0, 5, "/api/") == 0;
  const auto after = names - (core ? 2 : 3);
  return after % 2 == 0;
}

}  // namespace

Json MemoryKube::store(const Path& path, Json object) {
  const auto before = objects_.find(path);
  if (before != objects_.end() && before->second == object) return object;
  Json& metadata = object["metadata"];
  const bool is_new = before == objects_.end();
  if (text_field(metadata, {"uid"}).empty()) {
    metadata["uid"] =
        is_new ? "uid-" + std::to_string(version_) : before->second["metadata"].value("uid", "");
  }
  const Json none;
  const auto spec_of = [&none](const Json& each) {
    return each.contains("spec") ? each["spec"] : none;
  };
  const bool counted = object.contains("spec");
  if (counted && is_new) metadata["generation"] = 1;
  if (counted && !is_new && spec_of(before->second) != spec_of(object)) {
    metadata["generation"] =
        number_field(before->second, {"metadata", "generation"}).value_or(0) + 1;
  }
  metadata["resourceVersion"] = std::to_string(++version_);
  objects_[path] = object;
  history_.push_back({version_, path, event_of(is_new ? "ADDED" : "MODIFIED", object)});
  changed_.notify_all();
  return object;
}

void MemoryKube::drop(const Path& path) {
  Json last = objects_.at(path);
  last["metadata"]["resourceVersion"] = std::to_string(++version_);
  objects_.erase(path);
  history_.push_back({version_, path, event_of("DELETED", last)});
  changed_.notify_all();
}

Json MemoryKube::put(const ApiResource& resource, Json object) {
  const std::lock_guard lock(mutex_);
  object["apiVersion"] = api_version(resource);
  object["kind"] = resource.kind;
  const NamespacedName name{text_field(object, {"metadata", "namespace"}),
                            text_field(object, {"metadata", "name"})};
  return store(path_of(resource, name), std::move(object));
}

void MemoryKube::erase(const ApiResource& resource, const NamespacedName& name) {
  const std::lock_guard lock(mutex_);
  const std::string path = path_of(resource, name);
  if (objects_.contains(path)) drop(path);
}

Json MemoryKube::get(const ApiResource& resource, const NamespacedName& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = objects_.find(path_of(resource, name));
  return found == objects_.end() ? Json() : found->second;
}

std::vector<Json> MemoryKube::all(const ApiResource& resource) const {
  const std::lock_guard lock(mutex_);
  std::vector<Json> found;
  for (const auto& [path, object] : objects_) {
    if (text_field(object, {"kind"}) == resource.kind) found.push_back(object);
  }
  return found;
}

std::vector<std::string> MemoryKube::writes() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> found;
  for (const KubeRequest& call : calls_) {
    const bool event = call.path.find("/events") != std::string::npos;
    if (call.method == KubeMethod::get || event) continue;
    found.push_back(std::string(verb_of(call.method)) + " " + call.path);
  }
  return found;
}

int MemoryKube::lists() const {
  const std::lock_guard lock(mutex_);
  return static_cast<int>(std::ranges::count_if(calls_, [](const KubeRequest& call) {
    return call.method == KubeMethod::get && !names_object(call.path);
  }));
}

int MemoryKube::reads() const {
  const std::lock_guard lock(mutex_);
  return static_cast<int>(std::ranges::count_if(calls_, [](const KubeRequest& call) {
    return call.method == KubeMethod::get && names_object(call.path);
  }));
}

void MemoryKube::forget_calls() {
  const std::lock_guard lock(mutex_);
  calls_.clear();
}

Result<KubeReply> MemoryKube::send(const KubeRequest& request, const std::stop_token& stop) {
  if (stop.stop_requested()) return fail(Code::cancelled, "stopped");
  if (fault) {
    if (auto reply = fault(request)) return *reply;
  }
  const std::lock_guard lock(mutex_);
  calls_.push_back(request);
  return answer(request);
}

Result<KubeReply> MemoryKube::answer(const KubeRequest& request) {
  switch (request.method) {
    case KubeMethod::get: {
      if (!names_object(request.path)) return list(request);
      const auto found = objects_.find(request.path);
      return found == objects_.end() ? status_of(404, "NotFound") : reply_of(200, found->second);
    }
    case KubeMethod::post:
      return create(request);
    case KubeMethod::put:
      return replace(request);
    case KubeMethod::patch:
      return apply(request);
    case KubeMethod::remove:
      break;
  }
  return remove(request);
}

Result<KubeReply> MemoryKube::list(const KubeRequest& request) const {
  const std::string kind_path = request.path.substr(request.path.rfind('/') + 1);
  const std::string selector = query_of(request, "labelSelector");
  // Events alone are asked for by a field, and always by this one.
  const std::string fields = query_of(request, "fieldSelector");
  const std::string uid = fields.substr(fields.find('=') + 1);
  const bool has_namespace = request.path.find("/namespaces/") != std::string::npos;
  std::vector<Json> items;
  for (const auto& [path, object] : objects_) {
    if (path.find("/" + kind_path + "/") == std::string::npos) continue;
    if (has_namespace && !path.starts_with(request.path)) continue;
    if (!fields.empty() && text_field(object, {"regarding", "uid"}) != uid) continue;
    if (selects(selector, object)) items.push_back(object);
  }
  return reply_of(200, list_of(std::to_string(version_), items));
}

Result<KubeReply> MemoryKube::apply(const KubeRequest& request) {
  const Json intent = *parse_json(request.body);
  const bool status = ends_with(request.path, status_end);
  const std::string path =
      status ? request.path.substr(0, request.path.size() - status_end.size()) : request.path;
  const auto found = objects_.find(path);
  if (found != objects_.end()) {
    const Json metadata = intent.value("metadata", Json::object());
    const std::string uid = text_field(metadata, {"uid"});
    if (!uid.empty() && uid != text_field(found->second, {"metadata", "uid"})) {
      return reply_of(422, {{"kind", "Status"},
                            {"reason", "Invalid"},
                            {"message", "metadata.uid: Invalid value: field is immutable"}});
    }
    if (const auto reply = mismatch(found->second, metadata)) return *reply;
  } else if (status) {
    return status_of(404, "NotFound");
  } else if (!text_field(intent, {"metadata", "uid"}).empty()) {
    return conflict("uid");
  }
  Json object = found == objects_.end() ? Json::object() : found->second;
  if (status && request.content_type == "application/merge-patch+json") {
    patch(object["status"], intent.at("status"));
  } else if (status) {
    // Of a cluster's status these parts have other owners.
    Json next = intent.at("status");
    for (const char* const part : {"backup", "etcd", "standby"}) {
      if (const Json* const kept = field(object, {"status", part})) next[part] = *kept;
    }
    object["status"] = std::move(next);
  } else if (request.content_type == "application/merge-patch+json") {
    patch(object, intent);
  } else {
    // Of a Secret the operator owns all entries.
    if (text_field(intent, {"kind"}) == resources::secrets.kind) object.erase("data");
    merge(object, intent);
  }
  return reply_of(found == objects_.end() ? 201 : 200, store(path, std::move(object)));
}

Result<KubeReply> MemoryKube::create(const KubeRequest& request) {
  Json object = *parse_json(request.body);
  if (ends_with(request.path, eviction_end)) {
    KubeRequest removal = request;
    removal.path.resize(request.path.size() - eviction_end.size());
    removal.body = object.at("deleteOptions").dump();
    return remove(removal);
  }
  const std::string path = request.path + "/" + text_field(object, {"metadata", "name"});
  if (objects_.contains(path)) return status_of(409, "AlreadyExists");
  return reply_of(201, store(path, std::move(object)));
}

Result<KubeReply> MemoryKube::replace(const KubeRequest& request) {
  Json object = *parse_json(request.body);
  const auto found = objects_.find(request.path);
  if (found == objects_.end()) return status_of(404, "NotFound");
  if (const auto reply = mismatch(found->second, object.at("metadata"))) return *reply;
  return reply_of(200, store(request.path, std::move(object)));
}

Result<KubeReply> MemoryKube::remove(const KubeRequest& request) {
  const auto found = objects_.find(request.path);
  if (found == objects_.end()) return status_of(404, "NotFound");
  const Json options = *parse_json(request.body);
  if (const Json* wanted = field(options, {"preconditions"})) {
    if (const auto reply = mismatch(found->second, *wanted)) return *reply;
  }
  drop(request.path);
  return status_of(200);
}

Result<KubeReply> MemoryKube::stream(const KubeRequest& request, const std::stop_token& stop,
                                     const std::function<bool(std::string_view)>& take) {
  std::unique_lock lock(mutex_);
  if (!watches_last) return status_of(410, "Expired");
  const std::string part = request.path.substr(request.path.rfind('/')) + "/";
  std::uint64_t seen = parse_resource_version(query_of(request, "resourceVersion")).value_or(0);
  while (changed_.wait(lock, stop, [&] { return version_ > seen; })) {
    std::vector<std::string> lines;
    for (const Happened& each : history_) {
      if (each.version > seen && each.path.find(part) != std::string::npos &&
          selects(query_of(request, "labelSelector"), parse_json(each.line)->at("object"))) {
        lines.push_back(each.line);
      }
    }
    seen = version_;
    lock.unlock();
    for (const std::string& line : lines) {
      if (!take(line)) return reply_of(200);
    }
    lock.lock();
  }
  return reply_of(200);
}

}  // namespace aspen::control
