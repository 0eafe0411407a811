// The values of role-based access control. Users, roles and permissions have etcd's meaning.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::auth {

// The name of the administrator, and of the role that may do everything.
inline constexpr std::string_view root = "root";

inline constexpr std::size_t token_key_bytes = 32;

// With etcd's numbers.
enum class Mode : std::uint8_t { read = 0, write = 1, read_write = 2 };

struct Permission {
  Mode mode = Mode::read;
  std::string key;
  std::string range_end{};  // empty: the one key; a zero byte: every key from `key` on
  friend bool operator==(const Permission&, const Permission&) = default;
};

// Shared by all users of a role. 0: no limit.
struct Limits {
  std::string prefix{};  // of the keys that `bytes` and `keys` count, whichever user writes them
  std::uint64_t bytes = 0;
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t requests_per_second = 0;  // on each member
  std::uint64_t watches = 0;              // on each member

  [[nodiscard]] bool has_quota() const noexcept { return bytes > 0 || keys > 0; }
  friend bool operator==(const Limits&, const Limits&) = default;
};

// What counts against a role's limits, or a change of it.
struct Usage {
  std::int64_t bytes = 0;  // of the current keys and values
  std::int64_t keys = 0;
  std::int64_t leases = 0;
  friend bool operator==(const Usage&, const Usage&) = default;
};

// The auth revision that created a role. A later role of the same name has another.
using RoleId = std::uint64_t;

struct Role {
  std::string name;
  RoleId id = 0;
  std::vector<Permission> permissions{};  // ascending by key
  Limits limits{};
  friend bool operator==(const Role&, const Role&) = default;
};

struct User {
  std::string name;
  std::string password_hash{};          // bcrypt; empty: no password matches
  bool no_password = false;             // logs in by certificate or bearer token only
  std::uint64_t password_revision = 0;  // the auth revision that set it; tokens name it
  std::vector<std::string> roles{};     // ascending
  friend bool operator==(const User&, const User&) = default;
};

struct Settings {
  std::uint64_t revision = 1;  // etcd's auth revision; enabling does not raise it
  bool enabled = false;
  std::string token_key{};      // signs tokens; random, and new each time that auth is enabled
  std::int64_t changed_at = 0;  // the store's revision at the last change

  // The public part of the key. A standby has its own key, and renews it when this part changes.
  [[nodiscard]] std::string key_generation() const { return token_key.substr(0, 8); }
  // Grows with every change.
  [[nodiscard]] std::uint64_t version() const noexcept { return 2 * revision + (enabled ? 1 : 0); }
  // Whether a change was ever committed, so that every member knows the format.
  [[nodiscard]] bool in_use() const noexcept { return revision > 1; }
  friend bool operator==(const Settings&, const Settings&) = default;
};

// Who makes a request, as far as the member that took it could verify. It travels with a write into
// the log, where the rights of that moment decide.
struct Caller {
  bool trusted = false;                 // the node itself, or the owner of its data directory
  std::string name{};                   // empty: anonymous
  std::uint64_t password_revision = 0;  // of a token from a password; 0 for other logins
  std::vector<std::string> roles{};     // from the claims of a bearer token
  friend bool operator==(const Caller&, const Caller&) = default;
};
// Null: trusted.
using CallerPtr = std::shared_ptr<const Caller>;

// Keeps clients away from a key prefix that is being restored or moved.
struct Fence {
  // The numbers are part of the formats, and those of aspen.v1.FenceState.
  enum class State : std::uint8_t {
    none,
    restoring,  // only the holder of the token writes
    read_only,  // it is about to move
    moved,      // nobody reads, watches or writes
  };
  std::string prefix;
  State state = State::none;
  std::uint64_t token = 0;  // the fencing token of the restore or move
  // Of `moved`: above the revisions of the other cluster, for clients that come back.
  std::int64_t return_revision = 0;
  // Of `read_only`: the store's revision when the writes stopped. A request for `moved` names the
  // revision that it has copied. Of `restoring`: the revision at which the copy was complete, or 0.
  std::int64_t frozen_at = 0;
  friend bool operator==(const Fence&, const Fence&) = default;
};

// One change of users and roles: a method of etcd's Auth service.
struct Change {
  // The numbers are part of the log's format.
  enum class Kind : std::uint8_t {
    enable,  // secret: the token key
    disable,
    add_user,  // user, no_password; secret: the password hash
    delete_user,
    change_password,  // user; secret: the password hash
    grant_role,       // user, role
    revoke_role,
    add_role,  // role
    delete_role,
    grant_permission,  // role, permission
    revoke_permission,
    set_limits,  // role, limits
  };
  Kind kind = Kind::enable;
  std::string user{};
  std::string role{};
  std::string secret{};
  bool no_password = false;
  Permission permission{};
  Limits limits{};
  friend bool operator==(const Change&, const Change&) = default;
};

// What a change writes and deletes. A whole policy is the update that makes it from an empty one.
struct Update {
  Settings settings{};
  std::vector<User> users{};
  std::vector<Role> roles{};
  std::vector<std::string> deleted_users{};
  std::vector<std::string> deleted_roles{};
  bool withdraws = true;  // some caller may lose a right
  friend bool operator==(const Update&, const Update&) = default;
};

}  // namespace aspen::auth
