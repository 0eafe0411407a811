// A clock and a sleeper that a test moves, and a transport that answers as a test says.
//
// Owner: the test. Thread: one, but the clock, which any thread may read.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "operator/kube/kube_api.h"
#include "operator/port/kube_transport.h"
#include "operator/port/sleeper.h"
#include "tests/contract/clocks.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::kube {

class ManualSleeper final : public Sleeper {
 public:
  explicit ManualSleeper(ManualClock& clock) : clock_(clock) {}
  SleepEnd sleep(Duration duration, const std::stop_token& stop) override {
    if (stop.stop_requested()) return SleepEnd::stopped;
    slept.push_back(duration);
    clock_.advance(duration);
    if (after) after();
    return stop.stop_requested() ? SleepEnd::stopped : SleepEnd::elapsed;
  }
  std::vector<Duration> slept;
  std::function<void()> after;

 private:
  ManualClock& clock_;
};

inline KubeReply reply_of(int status, const Json& body = Json::object()) {
  KubeReply reply;
  reply.status = status;
  reply.body = body.dump();
  return reply;
}

inline KubeReply status_of(int status, const std::string& reason = {}) {
  return reply_of(status, {{"kind", "Status"}, {"code", status}, {"reason", reason}});
}

// The value of a query's name, empty if there is none.
inline std::string query_of(const KubeRequest& request, const std::string& name) {
  for (const auto& [key, value] : request.query) {
    if (key == name) return value;
  }
  return {};
}

// Answers calls, and streams, one script each, in their order; all of them are kept.
class ScriptedTransport final : public KubeTransport {
 public:
  using Take = std::function<bool(std::string_view)>;
  using Call = std::function<Result<KubeReply>(const KubeRequest&)>;
  using Stream = std::function<Result<KubeReply>(const KubeRequest&, const Take&)>;

  Result<KubeReply> send(const KubeRequest& request, const std::stop_token&) override {
    sent.push_back(request);
    if (always) return always(request);
    if (calls.empty()) return fail(Code::unavailable, "the script has ended");
    const Call call = std::move(calls.front());
    calls.pop_front();
    return call(request);
  }
  Result<KubeReply> stream(const KubeRequest& request, const std::stop_token&,
                           const Take& take) override {
    watched.push_back(request);
    if (streams.empty()) return fail(Code::unavailable, "the script has ended");
    const Stream script = std::move(streams.front());
    streams.pop_front();
    return script(request, take);
  }

  void answer(KubeReply reply) {
    calls.emplace_back([reply = std::move(reply)](const KubeRequest&) { return reply; });
  }
  void answer(Error error) {
    calls.emplace_back(
        [error](const KubeRequest&) -> Result<KubeReply> { return tl::unexpected(error); });
  }
  // The lines, then the end.
  void watch(std::vector<std::string> lines, Result<KubeReply> end = reply_of(200)) {
    streams.emplace_back([lines = std::move(lines), end = std::move(end)](
                             const KubeRequest&, const Take& take) -> Result<KubeReply> {
      for (const std::string& line : lines) {
        if (!take(line)) return reply_of(200);
      }
      return end;
    });
  }

  Call always;
  std::deque<Call> calls;
  std::deque<Stream> streams;
  std::vector<KubeRequest> sent;
  std::vector<KubeRequest> watched;
};

// What every object of this folder needs.
struct World {
  ManualClock clock;
  ManualSleeper sleeper{clock};
  CountingTelemetry telemetry;
  ScriptedTransport transport;
  KubeApi api{KubeApi::Ports{transport, clock, sleeper, telemetry}};
};

struct ObjectSpec {
  std::string space = "blue";
  std::string name{};
  int version = 1;
  std::string cluster{};
  std::string uid{};
};

inline Json object_of(const ObjectSpec& spec) {
  Json object = {{"apiVersion", "v1"},
                 {"kind", "Pod"},
                 {"metadata",
                  {{"namespace", spec.space},
                   {"name", spec.name},
                   {"uid", spec.uid.empty() ? "uid-" + spec.name : spec.uid},
                   {"resourceVersion", std::to_string(spec.version)},
                   {"managedFields", Json::array({1, 2, 3})}}}};
  if (!spec.cluster.empty()) object["metadata"]["labels"]["aspen.io/cluster"] = spec.cluster;
  return object;
}

inline Json list_of(const std::string& version, const std::vector<Json>& items,
                    const std::string& next = {}) {
  Json list = {{"metadata", {{"resourceVersion", version}}}, {"items", items}};
  if (!next.empty()) list["metadata"]["continue"] = next;
  return list;
}

inline std::string event_of(const std::string& type, const Json& object) {
  return Json({{"type", type}, {"object", object}}).dump();
}

}  // namespace aspen::kube
