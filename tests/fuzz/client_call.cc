// Clients' requests of every kind, to two whole nodes. Each step is a call: its method, the node
// and how long the client waits afterwards, then the request. The laws: no request ends a node or
// an actor; each call ends once; and the nodes start again from what the calls have left.
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <array>

#include "tests/fuzz/played_call.h"
#include "tests/fuzz/sim_node.h"
#include "tests/fuzz/steps.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::client_call {
namespace {

constexpr std::size_t calls_max = 12;

// Of the byte behind the method.
constexpr int at_second_node = 1;
constexpr int then_waits = 2;    // for as long as an election takes
constexpr int then_sleeps = 12;  // with both bits: for as long as the shortest lease lives

// Not here: streams that need a thread (Snapshot, WatchNodes, Health.Watch), and the services that
// read next to nothing of a request. New ones go to the end, so that kept inputs mean what they
// did.
const std::vector<MethodName>& methods() {
  static const std::vector<MethodName> all = [] {
    std::vector<MethodName> names;
    const auto add = [&names](const char* service, std::initializer_list<const char*> its) {
      for (const char* const method : its) names.push_back({service, method});
    };
    add("aspen.v1.Cluster", {"Init", "State", "Metrics", "Ping", "AddLearner", "ChangeMembership",
                             "RemoveNode", "TransferLeadership", "TriggerSnapshot", "Drain"});
    add("etcdserverpb.KV", {"Range", "RangeStream", "Put", "DeleteRange", "Txn", "Compact"});
    add("etcdserverpb.Watch", {"Watch"});
    add("etcdserverpb.Lease",
        {"LeaseGrant", "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive", "LeaseLeases"});
    add("etcdserverpb.Cluster",
        {"MemberAdd", "MemberRemove", "MemberUpdate", "MemberList", "MemberPromote"});
    add("etcdserverpb.Maintenance",
        {"Alarm", "Status", "Defragment", "Hash", "HashKV", "MoveLeader", "Downgrade"});
    add("v3lockpb.Lock", {"Lock", "Unlock"});
    add("v3electionpb.Election", {"Campaign", "Proclaim", "Leader", "Observe", "Resign"});
    add("grpc.reflection.v1.ServerReflection", {"ServerReflectionInfo"});
    return names;
  }();
  return all;
}

struct Step {
  explicit Step(Reader in)
      : method(methods()[in.u8() % methods().size()]), choice(in.u8()), request(in.rest()) {}
  const MethodName& method;
  const int choice;
  const std::string_view request;
};

class Visit {
 public:
  Visit() = default;
  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

  ~Visit() {
    for (const auto& call : calls_) call->leave();
    site_.world.run_for(Duration(0));
    for (SimNode& node : nodes_) node.stop();
    site_.world.run_for(Duration(0));
    for (const auto& call : calls_) ASPEN_ASSERT(call->ended());
    for (SimNode& node : nodes_) node.start_again();
    site_.world.run_for(SimNode::election_timeout / 2);
    for (SimNode& node : nodes_) node.stop();
  }

  // True if it was answered.
  bool take(const Step& step) {
    SimNode& node = nodes_[step.choice & at_second_node];
    rpc::Route* route = node.router().find("/" + step.method.service + "/" + step.method.method);
    ASPEN_ASSERT(route != nullptr);
    const auto call = std::make_shared<PlayedCall>(site_.world, *route);
    calls_.push_back(call);
    call->start(step.request);
    site_.world.run_for(pause_of(step.choice));
    return call->answered();
  }

  [[nodiscard]] pipeline::NodeView view() {
    std::optional<pipeline::NodeView> seen;
    nodes_[0].pipeline().submit(pipeline::GetStatus{}, {},
                                [&seen](auto&& reply) { seen = reply.value().body; });
    site_.world.run_until_idle();
    return seen.value();
  }

 private:
  static Duration pause_of(int choice) {
    if ((choice & then_sleeps) == then_sleeps) return std::chrono::milliseconds(1500);
    return (choice & then_waits) != 0 ? 3 * SimNode::election_timeout
                                      : std::chrono::milliseconds(5);
  }

  Site site_;
  std::array<SimNode, 2> nodes_{SimNode(site_, "n1"), SimNode(site_, "n2")};
  std::vector<std::shared_ptr<PlayedCall>> calls_;
};

// Makes a seed while it takes its steps, so that they can name what the nodes have chosen.
class Script {
 public:
  // With a cluster of the first node.
  Script() {
    call("Init", R"(members {name: "n1" peer_address: "n1:2380" client_addresses: "n1:2379"})",
         then_waits);
  }

  // `request` is in protobuf's text format, and must be answered.
  Script& call(std::string_view method, const std::string& request, int choice = 0) {
    const auto name = std::ranges::find(methods(), method, &MethodName::method);
    const auto message = message_of(*declared(*name).input_type());
    ASPEN_ASSERT(google::protobuf::TextFormat::ParseFromString(request, message.get()));
    const std::string step = input_of({static_cast<int>(name - methods().begin()), choice},
                                      message->SerializeAsString());
    ASPEN_ASSERT(visit_.take(Step(Reader(step))));
    append_step(step, input);
    return *this;
  }

  [[nodiscard]] std::string id(std::string_view name) {
    const Config config = visit_.view().config;
    return std::to_string(std::ranges::find(config.members, name, &Member::name)->peer.id.value);
  }
  [[nodiscard]] std::string expect() {
    const LogId config = visit_.view().raft.config;
    return "expect {term: " + std::to_string(config.term.value) +
           " index: " + std::to_string(config.index.value) + "} ";
  }

  std::string input;

 private:
  Visit visit_;
};

std::string keys() {
  return Script()
      .call("Watch", R"(create_request {key: "a" range_end: "c" prev_kv: true start_revision: 1
                        fragment: true progress_notify: true watch_id: 3 filters: NODELETE})")
      .call("Put", R"(key: "a" value: "1" prev_kv: true)")
      .call("Txn", R"(compare {key: "a" target: MOD result: GREATER mod_revision: 1}
                      success {request_put {key: "b"}} failure {request_range {key: "b"}})")
      .call("RangeStream", R"(key: "a" range_end: "\0" limit: 1 revision: 3)")
      .call("DeleteRange", R"(key: "a" range_end: "b" prev_kv: true)")
      .call("Compact", "revision: 3 physical: true")
      .call("Range", R"(key: "a" range_end: "z" sort_order: DESCEND max_mod_revision: 9)")
      .call("HashKV", "revision: 4")
      .input;
}

std::string leases() {
  return Script()
      .call("LeaseGrant", "ID: 7 TTL: 1")
      .call("Put", R"(key: "a" lease: 7)")
      .call("LeaseKeepAlive", "ID: 7")
      .call("LeaseTimeToLive", "ID: 7 keys: true")
      .call("Lock", R"(name: "l" lease: 7)")
      .call("Unlock", R"(key: "l/7")")
      .call("LeaseLeases", "", then_sleeps)
      .input;
}

std::string election() {
  const std::string leader = R"(leader {name: "e" key: "e/7" rev: 2 lease: 7} )";
  return Script()
      .call("LeaseGrant", "ID: 7 TTL: 60")
      .call("Campaign", R"(name: "e" lease: 7 value: "1")")
      .call("Observe", R"(name: "e")")
      .call("Proclaim", leader + R"(value: "2")")
      .call("Leader", R"(name: "e")")
      .call("Resign", leader)
      .call("LeaseRevoke", "ID: 7")
      .input;
}

std::string own_members() {
  Script script;
  script.call("AddLearner",
              script.expect() +
                  R"(member {name: "n2" peer_address: "n2:2380" client_addresses: "n2:2379"})",
              then_waits);
  const std::string first = script.id("n1");
  const std::string second = script.id("n2");
  script.call("ChangeMembership", script.expect() + "voters: [" + first + "," + second + "]",
              then_waits);
  script.call("Put", R"(key: "a")", at_second_node);
  script.call("TransferLeadership", "node_id: " + second, then_waits);
  script.call("Drain", "").call("State", "").call("Metrics", "", at_second_node);
  script.call("RemoveNode", script.expect() + "node_id: " + first, at_second_node | then_waits);
  return script.input;
}

std::string etcd_members() {
  Script script;
  script.call("MemberAdd", R"(peerURLs: "http://n2:2380" isLearner: true)", then_sleeps);
  const std::string second = script.id("n2");
  script.call("MemberPromote", "ID: " + second, then_waits);
  script.call("MemberUpdate", "ID: " + second + R"( peerURLs: "https://n2:2380")");
  script.call("MoveLeader", "targetID: " + second, then_waits);
  script.call("MemberList", "linearizable: true");
  script.call("MemberRemove", "ID: " + second, then_waits);
  return script.input;
}

std::string upkeep() {
  Script script;
  const std::string alarm = "alarm: NOSPACE memberID: " + script.id("n1");
  script.call("Alarm", "action: ACTIVATE " + alarm).call("Status", "");
  script.call("Alarm", "action: DEACTIVATE " + alarm).call("TriggerSnapshot", "", then_waits);
  script.call("Hash", "").call("Defragment", "", then_waits).call("Ping", R"(payload: "p")");
  script.call("ServerReflectionInfo", R"(file_containing_symbol: "etcdserverpb.KV")");
  return script.input;
}

std::vector<std::string> seeds() {
  return {keys(), leases(), election(), own_members(), etcd_members(), upkeep()};
}

// Most mutations of a request leave no message, and it takes far less to find that out than to
// start nodes.
bool admits(std::string_view input) {
  return std::ranges::all_of(steps_of(input, calls_max), [](std::string_view text) {
    const Step step{Reader(text)};
    const google::protobuf::LogSilencer quiet;
    return message_of(*declared(step.method).input_type())
        ->ParseFromArray(step.request.data(), static_cast<int>(step.request.size()));
  });
}

void attempt(std::string_view input) {
  Visit visit;
  for (const std::string_view step : steps_of(input, calls_max)) visit.take(Step(Reader(step)));
}

// Two nodes with their disks.
const Target target{"client_call", seeds, {attempt, admits}, {1024, 32 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::client_call
