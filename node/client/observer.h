// Who holds a name, one after another: of each change of the holder, or of what it shows, the
// observer tells, in order. See place.h.
//
// Owner: the caller; the client outlives it. Thread: one; next() blocks.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "etcd/kv.pb.h"
#include "node/client/client.h"
#include "node/client/watch.h"

namespace aspen::client {

class Observer {
 public:
  Observer(Client& client, std::string name) : client_(client), name_(std::move(name)) {}

  // The present holder first. Nothing only if `stop` is requested. Fails as Watch::next(), but goes
  // on behind a compaction.
  [[nodiscard]] Outcome<std::optional<mvccpb::KeyValue>> next(const std::stop_token& stop);

 private:
  [[nodiscard]] Outcome<void> read_all();
  void apply(const Watch::Changes& changes);
  void note_holder();

  Client& client_;
  const std::string name_;
  std::unique_ptr<Watch> watch_;
  std::map<std::string, mvccpb::KeyValue> places_;  // by key
  std::int64_t told_ = 0;                           // revision of what was noted last
  std::deque<mvccpb::KeyValue> noted_;              // not given yet
};

}  // namespace aspen::client
