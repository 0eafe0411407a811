// All stores and informers of the operator, each informer with a thread of its own.
//
// Owner: the assembly, which stops it before the ports go. Thread: one adds, starts and stops; the
// rest is for any. The sink is called from the informers' threads and may not wait for this object.
#pragma once

#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "operator/kube/informer.h"
#include "operator/kube/store.h"

namespace aspen::kube {

// Clusters are reconciled without the optional caches, so that a missing CRD or permission stops
// only backups, clients or migrations.
enum class Need { required, optional };

class Caches {
 public:
  // Namespaces to watch; empty: all of them.
  Caches(const Informer::Ports& ports, std::vector<std::string> namespaces, Informer::Sink sink);
  ~Caches();
  Caches(const Caches&) = delete;
  Caches& operator=(const Caches&) = delete;

  // Precondition: not started, and no other store of that kind. `selection.space` is ignored.
  void add(const ApiResource& resource, const Selection& selection, Need need = Need::required);
  void start();
  // One LIST, or one WATCH to its end, for each store in turn on the caller's thread: for those who
  // have no threads. Precondition: not started.
  void step(const std::stop_token& stop);
  // Within milliseconds. No sink is called when it has returned.
  void stop();

  [[nodiscard]] bool has(const ApiResource& resource) const {
    return stores_.contains(resource.cache_name());
  }
  // Precondition: it was added.
  [[nodiscard]] const Store& store(const ApiResource& resource) const;
  // Whether everything required of this namespace was listed at least once.
  [[nodiscard]] bool synced(std::string_view space) const;
  // Whether that holds for each namespace that may be listed, and there is one.
  [[nodiscard]] bool usable() const;
  struct Trouble {
    std::string resource;  // plural
    std::string space;
    ApiError error;
    Instant since{};
  };
  // What these informers could not do last.
  [[nodiscard]] std::vector<Trouble> troubles(Need need = Need::required) const;

 private:
  struct Follower {
    Selection selection;
    Need need = Need::required;
    std::unique_ptr<Informer> informer;
    std::jthread thread;
  };

  Informer::Ports ports_;
  std::vector<std::string> namespaces_;
  Informer::Sink sink_;
  std::map<std::string_view, std::unique_ptr<Store>> stores_;  // by cache name
  std::vector<std::pair<std::string_view, std::unique_ptr<Follower>>> followers_;
};

}  // namespace aspen::kube
