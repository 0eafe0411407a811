#include "operator/kube/caches.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::kube {

Caches::Caches(const Informer::Ports& ports, std::vector<std::string> namespaces,
               Informer::Sink sink)
    : ports_(ports), namespaces_(std::move(namespaces)), sink_(std::move(sink)) {
  if (namespaces_.empty()) namespaces_.emplace_back();
}

Caches::~Caches() {
  stop();
}

void Caches::add(const ApiResource& resource, const Selection& selection, Need need) {
  const auto [entry, added] =
      stores_.emplace(resource.cache_name(), std::make_unique<Store>(resource));
  ASPEN_ASSERT(added);
  Store& store = *entry->second;
  // What has no namespace is one scope, whatever namespaces are watched.
  std::vector<std::string> spaces{std::string()};
  if (resource.scope == ResourceScope::namespaced) spaces = namespaces_;
  for (const std::string& space : spaces) {
    Selection scoped = selection;
    scoped.space = space;
    auto follower = std::make_unique<Follower>();
    follower->selection = scoped;
    follower->need = need;
    follower->informer = std::make_unique<Informer>(ports_, store, scoped, sink_);
    followers_.emplace_back(resource.cache_name(), std::move(follower));
  }
}

void Caches::start() {
  for (auto& [plural, follower] : followers_) {
    ASPEN_ASSERT(!follower->thread.joinable());
    Informer* informer = follower->informer.get();
    const std::string name = "watch-" + std::string(plural);
    follower->thread = std::jthread([informer, name](const std::stop_token& stop) {
      name_this_thread(name);
      informer->run(stop);
    });
  }
}

void Caches::step(const std::stop_token& stop) {
  for (auto& [plural, follower] : followers_) {
    ASPEN_ASSERT(!follower->thread.joinable());
    static_cast<void>(follower->informer->step(stop));
  }
}

void Caches::stop() {
  for (auto& [plural, follower] : followers_) follower->thread.request_stop();
  for (auto& [plural, follower] : followers_) {
    if (follower->thread.joinable()) follower->thread.join();
  }
}

const Store& Caches::store(const ApiResource& resource) const {
  const auto found = stores_.find(resource.cache_name());
  ASPEN_ASSERT(found != stores_.end());
  return *found->second;
}

bool Caches::synced(std::string_view space) const {
  return std::ranges::all_of(followers_, [this, space](const auto& each) {
    return each.second->need == Need::optional || stores_.at(each.first)->synced(space);
  });
}

bool Caches::usable() const {
  const std::vector<Trouble> found = troubles();
  const auto forbidden = [&found](const std::string& space) {
    return std::ranges::any_of(found, [&space](const Trouble& trouble) {
      return trouble.space == space && trouble.error.kind == ApiErrorKind::forbidden;
    });
  };
  bool some = false;
  for (const std::string& space : namespaces_) {
    const bool filled = synced(space);
    some = some || filled;
    if (!filled && !forbidden(space)) return false;
  }
  return some;
}

std::vector<Caches::Trouble> Caches::troubles(Need need) const {
  std::vector<Trouble> troubles;
  for (const auto& [plural, follower] : followers_) {
    const InformerStatus status = follower->informer->status();
    if (status.error && follower->need == need) {
      troubles.push_back(
          {std::string(plural), follower->selection.space, *status.error, status.failing_since});
    }
  }
  return troubles;
}

}  // namespace aspen::kube
