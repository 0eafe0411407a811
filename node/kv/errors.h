// The errors of the key-value store, with etcd's texts to the letter: clients rebuild typed errors
// from the text. The gRPC code follows from the Code alone: invalid_argument is InvalidArgument,
// not_found NotFound, failed_precondition FailedPrecondition, compacted and future_revision
// OutOfRange, no_space and overloaded ResourceExhausted.
#pragma once

#include "node/base/error.h"

namespace aspen::kv::errors {

inline constexpr Error empty_key{Code::invalid_argument, "etcdserver: key is not provided"};
// ignore_value or ignore_lease on an absent key, and an operation that names nothing.
inline constexpr Error key_not_found{Code::invalid_argument, "etcdserver: key not found"};
inline constexpr Error value_provided{Code::invalid_argument, "etcdserver: value is provided"};
inline constexpr Error lease_provided{Code::invalid_argument, "etcdserver: lease is provided"};
inline constexpr Error too_many_operations{Code::invalid_argument,
                                           "etcdserver: too many operations in txn request"};
inline constexpr Error duplicate_key{Code::invalid_argument,
                                     "etcdserver: duplicate key given in txn request"};
inline constexpr Error invalid_sort_option{Code::invalid_argument,
                                           "etcdserver: invalid sort option"};
inline constexpr Error request_too_large{Code::invalid_argument,
                                         "etcdserver: request is too large"};

inline constexpr Error compacted{Code::compacted,
                                 "etcdserver: mvcc: required revision has been compacted"};
inline constexpr Error future_revision{Code::future_revision,
                                       "etcdserver: mvcc: required revision is a future revision"};
inline constexpr Error lease_not_found{Code::not_found, "etcdserver: requested lease not found"};
inline constexpr Error lease_exists{Code::already_exists, "etcdserver: lease already exists"};
inline constexpr Error lease_too_long{Code::future_revision, "etcdserver: too large lease TTL"};
inline constexpr Error no_space{Code::no_space, "etcdserver: mvcc: database space exceeded"};

// Not etcd's, which keeps alarms of any number.
inline constexpr Error unknown_alarm{
    Code::invalid_argument, "etcdserver: unknown alarm: there are NOSPACE (1) and CORRUPT (2)"};
inline constexpr Error prefix_too_long{Code::invalid_argument,
                                       "etcdserver: a fenced key prefix has at most 4096 bytes"};
inline constexpr Error invalid_fence{
    Code::invalid_argument,
    "etcdserver: a fence needs a known state, a token other than 0, and a revision from 0 to 2^62"};
// Not etcd's: it has no bound here and would run out of memory.
inline constexpr Error too_many_alarms{Code::overloaded,
                                       "etcdserver: too many alarms are raised: disarm some"};
inline constexpr Error response_too_large{
    Code::overloaded, "etcdserver: response is too large, ask for fewer keys with a limit"};
inline constexpr Error change_too_large{
    Code::overloaded, "etcdserver: change is too large, delete the range in smaller parts"};

// A member adds to these three which cluster the primary is.
inline constexpr Error is_standby{
    Code::failed_precondition,
    "etcdserver: this cluster is a read-only standby, and serves only serializable reads and "
    "watches"};
inline constexpr Error is_demoted{
    Code::failed_precondition,
    "etcdserver: this cluster was demoted and is read-only: it serves only serializable reads and "
    "watches"};
// Ends a stream with the code after which clients reconnect and resume.
inline constexpr Error reconnect_to_primary{
    Code::shutting_down, "etcdserver: this cluster is not the primary: reconnect"};
inline constexpr Error is_copying{
    Code::failed_precondition,
    "etcdserver: this cluster is a standby whose base copy is incomplete"};
inline constexpr Error is_primary{Code::failed_precondition,
                                  "etcdserver: this cluster is a primary already"};
inline constexpr Error not_empty{
    Code::failed_precondition, "etcdserver: only an empty or demoted cluster can become a standby"};
inline constexpr Error other_timeline{
    Code::failed_precondition,
    "etcdserver: the cluster is on another timeline: see `aspenctl standby status`"};
inline constexpr Error own_token{
    Code::failed_precondition,
    "etcdserver: a demotion token promotes a standby, not the cluster that issued it"};
inline constexpr Error wrong_token{
    Code::failed_precondition,
    "etcdserver: the demotion token is not the latest one of this standby's primary"};
inline constexpr Error token_not_reached{
    Code::failed_precondition, "etcdserver: the standby has not reached the demotion token yet"};
inline constexpr Error session_lost{
    Code::failed_precondition,
    "etcdserver: the cluster was promoted, or another process replicates to it"};
inline constexpr Error diverged{
    Code::failed_precondition,
    "etcdserver: the source's changes do not continue this cluster's history"};
inline constexpr Error invalid_batch{Code::invalid_argument,
                                     "etcdserver: the replication batch is malformed"};
inline constexpr Error invalid_role_change{
    Code::invalid_argument,
    "etcdserver: a follower needs a session other than 0 and a source of at most 4096 bytes, and a "
    "failover a revision bump from 1 to 10^15"};

// Rows that contradict each other.
inline constexpr Error row_from_future{Code::corrupt,
                                       "state store: a row is newer than the state's revision"};
inline constexpr Error supersedes_itself{Code::corrupt,
                                         "state store: a change that supersedes itself"};
inline constexpr Error deletes_miscounted{
    Code::corrupt, "state store: the state row and the rows of large deletes disagree"};
inline constexpr Error keys_miscounted{Code::corrupt,
                                       "state store: the key rows and the change rows disagree"};
inline constexpr Error lease_outlasts{Code::corrupt,
                                      "state store: a lease ends after its time to live"};

}  // namespace aspen::kv::errors
