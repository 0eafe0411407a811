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
// A member is of a release that does not know what is asked for.
inline constexpr Error not_capable{Code::failed_precondition, "etcdserver: not capable"};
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
