// The messages of the LogOpener, the LogWriter and the LogReader.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/base/entry.h"
#include "node/base/identity.h"
#include "node/port/log_store.h"
#include "node/raft/core.h"

namespace aspen::replica {

struct OpenedLog {
  std::shared_ptr<LogStore> log;
  bool has_users = false;  // the state or the log shows that the cluster has had users or roles
};
struct OpenLog {
  using Reply = OpenedLog;
  static constexpr actor::Priority reply_priority = actor::Priority::high;
  Identity identity;
};

struct WriteLog {
  raft::LogIo io;
};
struct PurgeLog {
  Index through;
};
struct RetryWrite {};

// Entries for a follower that lags behind what the core keeps in memory.
struct ReadLog {
  PeerId to;
  raft::AppendSpec spec;
};
struct LogRead {
  static constexpr actor::Priority priority = actor::Priority::high;
  std::uint64_t boot = 0;
  PeerId to;
  raft::AppendSpec spec;
  std::vector<Entry> entries;  // empty: they are gone
};

using LogOpenerProtocol = actor::Protocol<OpenLog>;
using LogWriterProtocol = actor::Protocol<WriteLog, PurgeLog, RetryWrite>;
using LogReaderProtocol = actor::Protocol<ReadLog>;

}  // namespace aspen::replica
