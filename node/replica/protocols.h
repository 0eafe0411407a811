// The RaftActor's protocol. The messages of each actor are in messages/.
//
//  pipeline --Propose, Read--> RaftActor --WriteLog--> LogWriter --LogDone--> RaftActor
//                              RaftActor --ApplyCommitted, ExecuteReads--> Applier --AppliedUpTo-->
//                              RaftActor --ReadLog--> LogReader --LogRead--> RaftActor
//                              Applier --ScanRead--> Reader
#pragma once

#include "node/replica/messages/client.h"
#include "node/replica/messages/log.h"
#include "node/replica/messages/raft.h"
#include "node/replica/messages/scrub.h"
#include "node/replica/messages/snapshots.h"
#include "node/replica/messages/state.h"
#include "node/replica/messages/watches.h"

namespace aspen::replica {

using RaftProtocol = actor::Protocol<
    Propose, Read, LocalRead, GetView, Defragment, PeerMessage, PeerLinkChanged, ForwardReceived,
    ForwardRefused, Initialised, IdentityDoubted, LogDone, LogStalled, AppliedUpTo, LogRead,
    RaftTick, OpenAgain, Control, HandOver, ControlReceived, ControlAnswered, AddressProbed,
    MemberFound, MemberPlaced, SnapshotReceived, SnapshotEnded, SnapshotArrived, SnapshotRoom,
    StateInstalled, TakeSnapshot, Introduced, MembershipDoubted, OpenWatches, RenewLease,
    DigestReceived, SnapshotProgressed, UsersAnnounced, BatchDue, SpaceReported, RenewalRelayed>;

}  // namespace aspen::replica
