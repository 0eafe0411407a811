// The messages of the Applier and its Readers.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "node/replica/messages/client.h"

namespace aspen::replica {

using CommandResponder = actor::Responder<CommandReply>;
using ReadResponder = actor::Responder<ReadReply>;

// Somebody waits for the result of the entry at `index`.
struct Waiting {
  Index index;
  CommandResponder responder;
  Instant deadline;
  bool physical = false;
};
struct ApplyCommitted {
  raft::CommitRange range;
  std::vector<Waiting> waiting;  // ascending
  Term term;                     // the replica's, for headers
};
struct PendingRead {
  ReadOperation operation;
  ReadResponder responder;
  Instant deadline;
  auth::CallerPtr caller{};
  ClientWait client{};
  std::shared_ptr<KeptSnapshot> snapshot{};
};
// Reads to be served when `index` is applied; 0: at once.
struct ExecuteReads {
  Index index;
  std::vector<PendingRead> reads;
  Term term;
  std::shared_ptr<const Config> config;
};
// The state gives way to that in a directory, unless it is sound and as far already.
struct InstallState {
  std::string directory;
  LogId id;
};
// The state frees its space for the snapshot that replaces it.
struct DiscardState {
  const char* reason = nullptr;  // why a sound state goes; null: only a damaged one does
};
// Somebody watches: the WatchActor is told how far the state is, at once, and each change from now
// on. Until then the Applier keeps them to itself.
struct TellWatches {};
struct ApplierTick {};
// More is to be applied than one turn may hold.
struct ApplyMore {
  static constexpr actor::Priority priority = actor::Priority::low;
};
struct CleanStep {
  static constexpr actor::Priority priority = actor::Priority::low;
};

// ---- to the Reader: what may take long, on a state of its own

// Each scan holds a copy until it is done or dropped, so the use count is its reader's load.
using ScanToken = std::shared_ptr<const void>;

struct ScanRead {
  std::shared_ptr<const StateView> state;
  PendingRead read;
  ReplyHeader header;
  ScanToken token{};
  auth::PolicyPtr policy{};  // of that state; null: auth is disabled
  kv::HashProgress hashed{};
};

using ApplierProtocol =
    actor::Protocol<ApplyCommitted, ExecuteReads, ApplierTick, ApplyMore, CleanStep, InstallState,
                    DiscardState, TellWatches, Defragment>;
using ReaderProtocol = actor::Protocol<ScanRead>;

}  // namespace aspen::replica
