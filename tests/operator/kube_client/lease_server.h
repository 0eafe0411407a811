// The leases of an API server, in memory: versions, conflicts, and answers that get lost.
//
// Owner: the test. Thread: one.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "operator/port/kube_transport.h"
#include "tests/operator/kube_client/fakes.h"

namespace aspen::kube {

class LeaseServer {
 public:
  enum class Fate { answered, refused, answer_lost, never_arrives };

  // What becomes of each request; asked once for each.
  std::function<Fate(const KubeRequest&)> fate = [](const KubeRequest&) { return Fate::answered; };

  [[nodiscard]] const Json* find(const std::string& path) const {
    const auto found = leases_.find(path);
    return found == leases_.end() ? nullptr : &found->second;
  }
  // As someone with kubectl does it.
  void edit(const std::string& path, const std::function<void(Json&)>& change) {
    Json& lease = leases_[path];
    change(lease);
    stamp(lease);
  }
  void erase(const std::string& path) { leases_.erase(path); }

  Result<KubeReply> serve(const KubeRequest& request) {
    switch (fate(request)) {
      case Fate::refused:
        return fail(Code::unavailable, "refused");
      case Fate::never_arrives:
        return fail(Code::timed_out, "silent");
      case Fate::answer_lost:
        static_cast<void>(answer(request));
        return fail(Code::connection_lost, "cut");
      case Fate::answered:
        break;
    }
    return answer(request);
  }

 private:
  KubeReply answer(const KubeRequest& request) {
    switch (request.method) {
      case KubeMethod::get: {
        const Json* lease = find(request.path);
        return lease == nullptr ? status_of(404, "NotFound") : reply_of(200, *lease);
      }
      case KubeMethod::post: {
        Json lease = Json::parse(request.body);
        const std::string path =
            request.path + "/" + lease.at("metadata").at("name").get<std::string>();
        if (leases_.contains(path)) return status_of(409, "AlreadyExists");
        return store(path, std::move(lease), 201);
      }
      case KubeMethod::put: {
        Json lease = Json::parse(request.body);
        const Json* known = find(request.path);
        if (known == nullptr) return status_of(404, "NotFound");
        const auto version = [](const Json& each) {
          return each.at("metadata").at("resourceVersion").get<std::string>();
        };
        if (version(lease) != version(*known)) return status_of(409, "Conflict");
        return store(request.path, std::move(lease), 200);
      }
      case KubeMethod::patch:
      case KubeMethod::remove:
        break;
    }
    return status_of(405);
  }

  KubeReply store(const std::string& path, Json lease, int status) {
    stamp(lease);
    leases_[path] = lease;
    return reply_of(status, lease);
  }
  void stamp(Json& lease) { lease["metadata"]["resourceVersion"] = std::to_string(++version_); }

  std::map<std::string, Json> leases_;
  int version_ = 100;
};

}  // namespace aspen::kube
