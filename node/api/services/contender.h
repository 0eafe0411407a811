// Who wants to be the first under a name: what etcd's locks and elections have in common, on top of
// what any client could ask.
//
// A contender has the key `<name>/<lease in hex>`, which ends with its lease; the oldest key under
// the name is the first. A contender waits for the end of the key just before its own, by a watch,
// so that an end wakes one of them. The creation revision of the key grows from each first to the
// next: it is the fence for what the first one does.
//
// The same lease may ask again, also at another member, and goes on from its place. Without a lease
// the contender gets one of 60 s, renewed when it becomes the first.
//
// Owner: whoever waits, and what the node is asked meanwhile. Thread: any.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "node/api/pipeline/pipeline.h"

namespace aspen::services {

struct Candidacy {
  std::string name;
  kv::LeaseId lease = 0;  // 0: one of its own
  std::string value;      // of the key
};

struct FirstPlace {
  std::string key;
  kv::Revision revision = 0;  // of the key's creation
  kv::LeaseId lease = 0;
};

// The keys of all who contend for a name are in [name/, name0).
[[nodiscard]] kv::RangeRequest first_under(const std::string& name);

class Contender final : public WatchSink, public std::enable_shared_from_this<Contender> {
 public:
  // `done` is called once, unless leave() comes before. Errors: not_found, there is no such lease;
  // what the node cannot do now.
  Contender(pipeline::Pipeline& pipeline, Candidacy candidacy, pipeline::RequestContext context,
            pipeline::Done<FirstPlace> done);

  void enter();
  // The caller waits no more, or has not heard that it is the first. `given_up`: its key goes, if
  // need be with its lease. `kept`: the caller may ask another member, and goes on from its place.
  enum class Place : std::uint8_t { given_up, kept };
  void leave(Place place);

  // From the node's watch.
  void deliver(std::vector<WatchMessage>&& messages) noexcept override;
  void end(const Error& error) noexcept override;

 private:
  enum class Step : std::uint8_t {
    entering,  // the node is asked for a lease, or for the key
    looking,   // who is before us?
    waiting,   // for the end of the key before ours, or of ours
    over,
  };

  void claim_key();
  void on_claimed(Result<pipeline::Reply<kv::TxnResponse>>&& claimed);
  void look();
  void on_looked(Result<pipeline::Reply<kv::TxnResponse>>&& looked);
  void wait_for(const std::string& key_before, kv::Revision revision);
  void watch(const std::string& key_before, kv::Revision revision,
             std::unique_lock<std::mutex>& lock);
  void become_first(const pipeline::Header& header);
  void fail(const Error& error);
  void remove_key();
  // False: the caller has left. Then what was entered goes.
  [[nodiscard]] bool go_on(Step step);
  // Whether the node is worth asking again after this answer.
  [[nodiscard]] bool may_try_again(const Error& error);
  [[nodiscard]] pipeline::RequestContext context_now() const;

  pipeline::Pipeline& pipeline_;
  const pipeline::RequestContext context_;
  const std::string name_;
  const std::string value_;
  const bool own_lease_;

  std::mutex mutex_;  // of what follows
  Step step_ = Step::entering;
  bool removes_ = false;  // the caller has given up
  int tries_left_ = 0;
  kv::LeaseId lease_ = 0;
  std::string key_;
  kv::Revision created_ = 0;
  kv::Revision claimed_ = 0;  // the key's last change: if it is another's, the place is taken over
  pipeline::Done<FirstPlace> done_;
  std::shared_ptr<pipeline::WatchSession> session_;
  WatchId last_watch_ = 0;
};

}  // namespace aspen::services
