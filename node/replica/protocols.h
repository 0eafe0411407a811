// The protocols of a replica's actors.
#pragma once

#include "node/replica/messages.h"

namespace aspen::replica {

using RaftProtocol =
    actor::Protocol<Propose, Read, LocalRead, GetView, Defragment, PeerMessage, PeerLinkChanged,
                    ForwardReceived, ForwardRefused, Initialised, IdentityDoubted, LogDone,
                    LogStalled, AppliedUpTo, LogRead, RaftTick, OpenAgain, Control, HandOver,
                    ControlReceived, ControlAnswered, AddressProbed, MemberFound, MemberPlaced,
                    SnapshotReceived, SnapshotEnded, SnapshotArrived, SnapshotRoom, StateInstalled,
                    TakeSnapshot, Introduced, MembershipDoubted, OpenWatches, RenewLease,
                    DigestReceived, SnapshotProgressed, UsersAnnounced>;
using LogOpenerProtocol = actor::Protocol<OpenLog>;
using LogWriterProtocol = actor::Protocol<WriteLog, PurgeLog, RetryWrite>;
using ApplierProtocol =
    actor::Protocol<ApplyCommitted, ExecuteReads, ApplierTick, ApplyMore, CleanStep, InstallState,
                    DiscardState, TellWatches, Defragment>;
using ReaderProtocol = actor::Protocol<ScanRead>;
using LogReaderProtocol = actor::Protocol<ReadLog>;
using SnapshotExporterProtocol = actor::Protocol<SendSnapshot, StopSending, TakeSnapshot,
                                                 SnapshotReceived, ExporterTick, DescribeMore>;
using SnapshotImporterProtocol =
    actor::Protocol<SnapshotReceived, PeerLinkChanged, ArrivalSettled, ImporterTick, CheckMore>;

using WatchProtocol = actor::Protocol<OpenWatches, StateChanged, StreamRequest, EndStreams,
                                      TermChanged, WatchTick, CatchUpMore>;
using ScrubProtocol = actor::Protocol<DigestReceived, ScrubTick>;
using AuditorProtocol = actor::Protocol<AuditStep, AuditNow, ScrubTick>;
using HistoryReaderProtocol = actor::Protocol<ReadHistory>;

}  // namespace aspen::replica
