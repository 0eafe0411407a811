// etcd's texts to the letter: client libraries decide by them whether to log in again. The texts
// that etcd does not have come last.
#pragma once

#include "node/base/error.h"

namespace aspen::auth::errors {

// Also the answer to a request without a login.
inline constexpr Error user_empty{Code::invalid_argument, "etcdserver: user name is empty"};
inline constexpr Error role_empty{Code::invalid_argument, "etcdserver: role name is empty"};
inline constexpr Error login_failed{
    Code::invalid_argument, "etcdserver: authentication failed, invalid user ID or password"};
inline constexpr Error permission_not_given{Code::invalid_argument,
                                            "etcdserver: permission not given"};
inline constexpr Error invalid_management{Code::invalid_argument,
                                          "etcdserver: invalid auth management"};
inline constexpr Error no_root_user{Code::failed_precondition,
                                    "etcdserver: root user does not exist"};
inline constexpr Error no_root_role{Code::failed_precondition,
                                    "etcdserver: root user does not have root role"};
inline constexpr Error user_exists{Code::already_exists, "etcdserver: user name already exists"};
inline constexpr Error user_not_found{Code::failed_precondition, "etcdserver: user name not found"};
inline constexpr Error role_exists{Code::already_exists, "etcdserver: role name already exists"};
inline constexpr Error role_not_found{Code::failed_precondition, "etcdserver: role name not found"};
inline constexpr Error role_not_granted{Code::failed_precondition,
                                        "etcdserver: role is not granted to the user"};
inline constexpr Error permission_not_granted{Code::failed_precondition,
                                              "etcdserver: permission is not granted to the role"};
inline constexpr Error not_enabled{Code::failed_precondition,
                                   "etcdserver: authentication is not enabled"};
inline constexpr Error permission_denied{Code::permission_denied, "etcdserver: permission denied"};
inline constexpr Error invalid_token{Code::unauthenticated, "etcdserver: invalid auth token"};

inline constexpr Error name_too_long{Code::invalid_argument,
                                     "etcdserver: a user or role name has at most 512 bytes"};
inline constexpr Error key_too_long{
    Code::invalid_argument,
    "etcdserver: the keys of a permission or quota have at most 4096 bytes"};
inline constexpr Error too_many_roles{Code::invalid_argument,
                                      "etcdserver: a user has at most 1000 roles"};
inline constexpr Error too_many_permissions{Code::invalid_argument,
                                            "etcdserver: a role has at most 10000 permissions"};
inline constexpr Error bytes_exceeded{Code::no_space, "etcdserver: role limit exceeded: max-bytes"};
inline constexpr Error keys_exceeded{Code::no_space, "etcdserver: role limit exceeded: max-keys"};
inline constexpr Error leases_exceeded{Code::no_space,
                                       "etcdserver: role limit exceeded: max-leases"};
inline constexpr Error watches_exceeded{Code::no_space,
                                        "etcdserver: role limit exceeded: max-watches"};
inline constexpr Error rate_exceeded{Code::overloaded,
                                     "etcdserver: role limit exceeded: max-requests-per-second"};

inline constexpr Error prefix_read_only{
    Code::failed_precondition,
    "etcdserver: the key prefix is read-only during a restore or move: see `aspenctl prefix list`"};
inline constexpr Error prefix_incomplete{Code::failed_precondition,
                                         "etcdserver: a key prefix is incomplete until its restore "
                                         "or move ends: see `aspenctl prefix list`"};
inline constexpr Error import_read_only{
    Code::failed_precondition,
    "etcdserver: the keys are read-only until the cutover of a migration into this cluster: finish "
    "`aspenctl import etcd` or `mirror`, or give up with `aspenctl import abort`"};
inline constexpr Error bootstrap_read_only{
    Code::failed_precondition,
    "etcdserver: the cluster is read-only until the cutover of its migration from etcd: set "
    "spec.bootstrap.etcd.switch, or give up by removing spec.bootstrap.etcd; without that field, "
    "run `aspenctl import abort`"};
inline constexpr Error prefix_moved{Code::failed_precondition,
                                    "etcdserver: the key prefix has moved to another cluster"};
// etcd's text, which makes clients list again.
inline constexpr Error prefix_compacted{Code::compacted,
                                        "etcdserver: mvcc: required revision has been compacted"};
inline constexpr Error prefix_not_empty{Code::failed_precondition,
                                        "etcdserver: the key prefix is not empty"};
inline constexpr Error fence_overlaps{
    Code::failed_precondition,
    "etcdserver: the key prefix overlaps a fenced one: see `aspenctl prefix list`"};
inline constexpr Error fence_lost{
    Code::failed_precondition,
    "etcdserver: another command has lifted or taken over the fence of the key prefix"};
inline constexpr Error too_many_fences{
    Code::failed_precondition,
    "etcdserver: a cluster has at most 10000 fenced key prefixes: unfence some"};

// Whether the caller was refused for who it is, as opposed to what the store holds.
[[nodiscard]] inline bool is_denial(const Error& error) noexcept {
  return error.code == Code::permission_denied || error == invalid_token || error == user_empty;
}
[[nodiscard]] inline bool is_limit(const Error& error) noexcept {
  return error == bytes_exceeded || error == keys_exceeded || error == leases_exceeded ||
         error == watches_exceeded || error == rate_exceeded;
}

}  // namespace aspen::auth::errors
