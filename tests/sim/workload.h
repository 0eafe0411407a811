// The clients. Each has at most one operation under way and behaves as a client library does: it
// sends a request to one node, tries another one after an answer that says that nothing was done,
// repeats reads whenever it must, and gives up at a deadline. Each request is an attempt with
// values of its own. This class checks what clients can see by themselves: revisions follow real
// time, and the history is linearizable (WGL). A level's subclass sends the requests, and compares
// the answers with what the nodes applied (the witness).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/kv/types.h"
#include "tests/sim/cluster.h"
#include "tests/sim/wgl.h"

namespace aspen::sim {

using kv::Revision;
// Each attempt writes its own number as its value.
using AttemptId = std::uint64_t;

enum class Kind : std::uint8_t {
  put,
  pair,       // two puts in one transaction
  swap,       // compare, then put or get
  erase,      // delete of a key
  get,        // a key, linearizable
  scan,       // all keys, linearizable
  get_local,  // a key, serializable
  get_past,   // a key at an older revision, linearizable
  look,       // a read-only transaction over two keys
  compact,
};
[[nodiscard]] const char* to_string(Kind kind);
// There are fewer than ten keys.
[[nodiscard]] std::string key_of(std::size_t number);
[[nodiscard]] inline std::size_t number_of(const std::string& key) {
  return static_cast<std::size_t>(key.back() - '0');
}
[[nodiscard]] constexpr bool writes(Kind kind) {
  return kind == Kind::put || kind == Kind::pair || kind == Kind::swap || kind == Kind::erase;
}

class Workload {
 public:
  explicit Workload(Cluster& cluster);
  virtual ~Workload() = default;

  void start();
  // From now on: write first, with short pauses and timeouts.
  void heal();
  void stop() noexcept { stopped_ = true; }
  // No client begins anything for a while, unless all has healed.
  void hush(Time duration);
  // Every client had a write acknowledged after heal().
  [[nodiscard]] bool all_wrote() const noexcept;
  // No request is on its way, and no node that is up owes an answer.
  [[nodiscard]] bool all_answered() const noexcept { return under_way_ == 0 && owed_.empty(); }
  // The process at this node is over: whoever waits for it learns that.
  void on_node_end(std::size_t node);

 protected:
  enum class Fate : std::uint8_t { open, done, refused, unknown };

  // What a read saw of a key.
  struct Seen {
    std::string key;
    AttemptId attempt = 0;  // 0: absent
    Revision mod = 0;
    Revision create = 0;
    std::int64_t version = 0;
  };
  struct Answer {
    Code code = Code::ok;
    std::string what = {};
    Revision revision = 0;  // of the header
    bool succeeded = true;  // of a transaction
    std::int64_t deleted = 0;
    std::vector<Seen> seen = {};
    std::optional<std::size_t> leader = {};  // a refusal may say where to try next
  };
  struct Operation {
    Kind kind = Kind::put;
    std::vector<std::string> keys;
    AttemptId expected = 0;    // swap: 0 is absence
    bool by_revision = false;  // swap: compares the revision instead of the value
    Revision revision = 0;     // get_past and compact
  };
  struct Attempt {
    Operation operation;
    std::uint32_t client = 0;
    std::uint32_t node = 0;
    Fate fate = Fate::open;
    bool retry = false;
    bool client_waits = true;
    bool client_knows = false;  // was answered in time
    std::uint64_t invoked = 0;  // numbers of events, so that no two are equal
    std::uint64_t returned = 0;
    Revision floor = 0;         // acknowledged to anybody before it began
    Revision member_floor = 0;  // by the node that is asked
    Answer answer;
  };

  [[nodiscard]] Attempt& at(AttemptId id) { return attempts_[id]; }
  [[nodiscard]] Time deadline_of(AttemptId id) const {
    return clients_[attempts_[id].client].deadline;
  }
  // A new attempt of the client's operation, at its node.
  [[nodiscard]] AttemptId add_attempt(std::size_t client);
  // The node answers; the client learns it a little later. Only the first answer counts.
  void reply(AttemptId id, Answer answer);
  // No client waits any longer for the attempt that it has under way.
  void give_up_all();
  [[nodiscard]] std::vector<std::string> keys_of(const Operation& operation) const;
  void check_linearizable_history();

  std::deque<Attempt> attempts_;  // the first is nobody's
  bool healing_ = false;

 private:
  struct Client {
    std::uint64_t number = 0;  // of operations begun
    std::uint64_t turn = 0;    // invalidates timers
    std::size_t node = 0;
    Operation operation;
    Time deadline = 0;
    std::uint32_t tries = 0;
    AttemptId attempt = 0;  // under way, 0: none
    bool wrote = false;     // since heal()
  };

  // Precondition: the node serves.
  virtual void send(AttemptId id, std::size_t node) = 0;
  // Compactions go no further.
  [[nodiscard]] virtual Revision newest_revision() const { return 0; }
  // A client has received its answer in time.
  virtual void count_answer(const Attempt& /*attempt*/) {}

  [[nodiscard]] std::uint64_t operation_id(std::size_t client) const {
    return clients_[client].number * 1000 + client;
  }
  void next(std::size_t client, Time pause);
  void begin(std::size_t client);
  [[nodiscard]] Operation draw(std::size_t client, Dice& dice);
  [[nodiscard]] std::size_t endpoint(std::size_t node) const;
  void try_once(std::size_t client);
  void arrive(AttemptId id);
  void told(AttemptId id);
  void give_up(AttemptId id);
  void retry(std::size_t client, std::optional<std::size_t> leader);
  void repeat(AttemptId id);
  void finish(std::size_t client);
  void succeeded(AttemptId id);
  void check_floor(const Attempt& attempt, AttemptId id);
  void check_member_floor(const Attempt& attempt, AttemptId id);
  [[nodiscard]] sim::Operation to_register(AttemptId id, const std::string& key);

  Cluster& cluster_;
  std::vector<Client> clients_;
  std::vector<AttemptId> last_seen_;  // by key: for swaps that succeed
  std::uint64_t clock_ = 0;
  Revision frontier_ = kv::revision_initial;
  std::vector<Revision> member_frontier_;  // the same by node, of all that it answered
  std::uint64_t under_way_ = 0;            // requests to nodes
  std::set<AttemptId> owed_;               // a node has it and has not answered
  Time hushed_until_ = 0;
  bool stopped_ = false;
};

}  // namespace aspen::sim
