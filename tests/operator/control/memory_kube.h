// Objects of an API server in memory: GET, LIST with the cluster's label, server-side apply,
// create, replace, delete with preconditions. Where watches do not last, each is told to list anew:
// the test steps its caches then. No field ownership: what an apply leaves out stays as it was.
//
// Owner: the test. Thread: any.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "operator/control/kube.h"
#include "operator/port/kube_transport.h"

namespace aspen::control {

class MemoryKube final : public KubeTransport {
 public:
  Result<KubeReply> send(const KubeRequest& request, const std::stop_token& stop) override;
  Result<KubeReply> stream(const KubeRequest& request, const std::stop_token& stop,
                           const std::function<bool(std::string_view)>& take) override;

  // ---- the test's own hand
  // Creates or replaces; gives uid, version and generation where they are missing.
  Json put(const ApiResource& resource, Json object);
  void erase(const ApiResource& resource, const NamespacedName& name);
  // Null if there is none.
  [[nodiscard]] Json get(const ApiResource& resource, const NamespacedName& name) const;
  [[nodiscard]] std::vector<Json> all(const ApiResource& resource) const;

  // Asked before each call; an answer of it is the call's.
  std::function<std::optional<Result<KubeReply>>(const KubeRequest&)> fault;
  // A watch lasts until it is stopped; otherwise it ends at once.
  bool watches_last = false;

  // What was asked for that changes something, but events; "PATCH /api/v1/…".
  [[nodiscard]] std::vector<std::string> writes() const;
  [[nodiscard]] int reads() const;
  [[nodiscard]] int lists() const;
  void forget_calls();

 private:
  using Path = std::string;
  Result<KubeReply> answer(const KubeRequest& request);
  Result<KubeReply> list(const KubeRequest& request) const;
  Result<KubeReply> apply(const KubeRequest& request);
  Result<KubeReply> create(const KubeRequest& request);
  Result<KubeReply> replace(const KubeRequest& request);
  Result<KubeReply> remove(const KubeRequest& request);
  Json store(const Path& path, Json object);
  void drop(const Path& path);

  mutable std::mutex mutex_;
  std::condition_variable_any changed_;
  std::map<Path, Json> objects_;
  std::vector<KubeRequest> calls_;
  struct Happened {
    std::uint64_t version;
    Path path;
    std::string line;  // of a watch
  };
  std::vector<Happened> history_;
  std::uint64_t version_ = 100;
};

}  // namespace aspen::control
