// What a replica's actors answer a request that they cannot serve; etcd's texts where it has one.
#pragma once

#include "node/base/error.h"

namespace aspen::replica {

inline constexpr Error error_uninitialised{
    Code::uninitialised, "the node has no cluster yet: run aspenctl cluster init"};
inline constexpr Error error_awaits_members{Code::uninitialised,
                                            "etcdserver: this member is waiting to form or join "
                                            "its cluster: see `aspenctl cluster status`"};
inline constexpr Error error_awaits_switch{
    Code::uninitialised,
    "etcdserver: this member has etcd's data, and its switch to Aspen is not complete: see "
    "`aspenctl cluster status`"};
// A restart with an empty directory, where the others know a member.
inline constexpr Error error_disk_lost{
    Code::uninitialised,
    "etcdserver: this member runs without its data: ask another one; check this member's data "
    "directory, and replace the member if the directory is lost"};
inline constexpr Error error_starting{Code::unavailable,
                                      "etcdserver: the node is starting, its log is being read"};
inline constexpr Error error_no_log_space{
    Code::uninitialised,
    "etcdserver: this member has no disk space to open its log: ask another one, or free space"};
inline constexpr Error error_overloaded{Code::overloaded, "etcdserver: too many requests"};
inline constexpr Error error_no_space{Code::no_space, "etcdserver: mvcc: database space exceeded"};
inline constexpr Error error_malformed{Code::invalid_argument,
                                       "the proposed bytes are not an encoded kv::Request"};
// A member lacks the command's format, or has not announced it.
inline constexpr Error error_older_member{
    Code::failed_precondition,
    "etcdserver: not capable: this request needs release 0.6.0 or newer on every member: finish "
    "the rolling upgrade, and start or remove the members that are down"};
// A read, or a write that nobody was told of.
inline constexpr Error error_late{Code::deadline_before_send, "etcdserver: request timed out"};
inline constexpr Error error_no_leader{Code::no_leader, "etcdserver: no leader"};
inline constexpr Error error_estranged{
    Code::no_leader,
    "etcdserver: no leader: the other members do not recognize this node, or run a release older "
    "than 0.5.0; ask another node"};
// Its state may lie behind what this member answered before it started.
inline constexpr Error error_stale{
    Code::unavailable,
    "etcdserver: this member has not caught up with the cluster yet: ask another one"};
inline constexpr Error error_stale_without_leader{
    Code::no_leader,
    "etcdserver: no leader: this member restarted and serves no reads until a majority of the "
    "voters answers"};
// Code::shutting_down also sends GOAWAY, so clients reconnect and resume their streams.
inline constexpr Error error_fallen_behind{
    Code::shutting_down, "etcdserver: this member has fallen behind the cluster: ask another one"};
// An alarm names this member.
inline constexpr Error error_corrupt{Code::corrupt, "etcdserver: corrupt cluster"};
inline constexpr Error error_no_majority{Code::no_leader,
                                         "etcdserver: no leader: a majority of the voters does not "
                                         "answer: start the members that are down"};
// A write that may be in a log, or is in all of them. Only a member that has seen the leader
// change or vanish may name it as the cause.
inline constexpr Error error_timed_out{Code::timed_out, "etcdserver: request timed out"};
inline constexpr Error error_leader_failed{
    Code::timed_out, "etcdserver: request timed out, possibly due to previous leader failure"};
inline constexpr Error error_stopping{Code::shutting_down, "etcdserver: server stopped"};
inline constexpr Error error_removed{
    Code::shutting_down, "etcdserver: this member was removed from the cluster: ask another one"};
// A control request that was sent to the leader.
inline constexpr Error error_control_unknown{
    Code::timed_out,
    "the leader did not answer in time: check the cluster state before trying again"};
// A write that may be in a log when the replica ends.
inline constexpr Error error_ended{
    Code::leader_lost, "etcdserver: request timed out, possibly due to connection lost"};

}  // namespace aspen::replica
