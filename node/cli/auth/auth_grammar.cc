#include <string>
#include <utility>

#include "node/base/flag_words.h"
#include "node/base/key_prefix.h"
#include "node/cli/core/password.h"
#include "node/cli/grammar.h"

namespace aspen::cli {
namespace {

using ChangeKind = auth::Change::Kind;

// With --data-dir the command uses the control socket, which needs no login.
CLI::App* add_verb(CLI::App& parent, Parsed& parsed,
                   const std::pair<const char*, const char*>& text, ClientVerb verb) {
  CLI::App* command = parent.add_subcommand(text.first, text.second);
  auto* local = command->add_option(
      "--data-dir", parsed.data_directory,
      "use the control socket in this data directory of a running node; it needs no login");
  command->callback([&parsed, local, verb = std::move(verb)] {
    parsed.command = *local ? with_control_socket(parsed, verb) : with_client(parsed, verb);
  });
  return command;
}

ClientVerb changing(Parsed& parsed, ChangeKind kind) {
  return [&parsed, kind](client::Client& client) {
    parsed.change.kind = kind;
    return change_auth(client, parsed.change);
  };
}

Password new_password(const Parsed& parsed) {
  if (!parsed.file.empty()) return read_password(parsed.file);
  const std::string otherwise = "use --new-password-file FILE, or - for the standard input";
  Password first = ask_password("New password of " + parsed.change.user + ": ", otherwise);
  if (!first || first == ask_password("Repeat it: ", otherwise)) return first;
  return tl::unexpected<std::string>("the passwords differ");
}

ClientVerb with_new_password(Parsed& parsed, ChangeKind kind) {
  return [&parsed, kind](client::Client& client) -> client::Outcome<Report> {
    const Password password = parsed.change.no_password ? Password() : new_password(parsed);
    if (!password) {
      return client::refused(password.error());
    }
    parsed.change.secret = *password;
    return changing(parsed, kind)(client);
  };
}

void add_user_commands(CLI::App& app, Parsed& parsed) {
  auto* user = app.add_subcommand("user", "manage users");
  user->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, ClientVerb verb) {
    CLI::App* command = add_verb(*user, parsed, {name, help}, std::move(verb));
    command->add_option("name", parsed.change.user, "user name")->required();
    return command;
  };
  const auto add_password_file = [&parsed](CLI::App& command) {
    return command.add_option("--new-password-file", parsed.file,
                              "read the new password from this file, or - (default: prompt)");
  };
  CLI::App* create = add("add", "create a user", with_new_password(parsed, ChangeKind::add_user));
  create
      ->add_flag("--no-password", parsed.change.no_password,
                 "the user logs in only with a client certificate or an OIDC token")
      ->excludes(add_password_file(*create));
  add("delete", "delete a user", changing(parsed, ChangeKind::delete_user));
  add("get", "show a user's roles",
      [&parsed](client::Client& client) { return user_get(client, parsed.change.user); });
  add_verb(*user, parsed, {"list", "list all users"}, user_list);
  add_password_file(*add("passwd", "change a user's password",
                         with_new_password(parsed, ChangeKind::change_password)));
  for (CLI::App* command :
       {add("grant-role", "grant a role to a user", changing(parsed, ChangeKind::grant_role)),
        add("revoke-role", "revoke a user's role", changing(parsed, ChangeKind::revoke_role))}) {
    command->add_option("role", parsed.change.role, "role name")->required();
  }
}

ClientVerb with_permission(Parsed& parsed, ChangeKind kind) {
  return [&parsed, kind](client::Client& client) {
    auth::Permission& permission = parsed.change.permission;
    permission.mode = parsed.access == "read" ? auth::Mode::read : auth::Mode::read_write;
    if (parsed.access == "write") permission.mode = auth::Mode::write;
    if (parsed.prefix || parsed.from_key) {
      permission.range_end = prefix_end(parsed.prefix ? permission.key : "");
      permission.key = prefix_start(permission.key);
    }
    return changing(parsed, kind)(client);
  };
}

void add_key_range(CLI::App& command, Parsed& parsed) {
  auth::Permission& permission = parsed.change.permission;
  command.add_option("key", permission.key, "a key, or the first key of a range")->required();
  auto* end = command.add_option("end", permission.range_end, "end of the range, exclusive");
  auto* prefix = command.add_flag("--prefix", parsed.prefix, "all keys with this prefix");
  command.add_flag("--from-key", parsed.from_key, "all keys from this one on")
      ->excludes(prefix->excludes(end), end);
}

void add_limit_flags(CLI::App& command, LimitArguments& limits) {
  const auto add = [&command](const char* flag, std::optional<std::uint64_t>& limit,
                              const char* help) {
    const auto set = [&limit](std::uint64_t value) { limit = value; };
    return command.add_option_function<std::uint64_t>(flag, set, help)
        ->check(CLI::NonNegativeNumber);
  };
  command.add_option_function<std::string>(
      "--prefix", [&limits](const std::string& prefix) { limits.prefix = prefix; },
      "the keys that --max-bytes and --max-keys count");
  add("--max-bytes", limits.bytes, "size of the current keys and values, such as 100MiB")
      ->transform(CLI::Validator(convert_to_bytes, "SIZE"));
  add("--max-keys", limits.keys, "number of keys");
  add("--max-leases", limits.leases, "number of leases");
  add("--max-requests-per-second", limits.requests_per_second, "request rate on each member");
  add("--max-watches", limits.watches, "number of watches on each member");
}

void add_role_commands(CLI::App& app, Parsed& parsed) {
  auto* role = app.add_subcommand("role", "manage roles, their permissions and their limits");
  role->require_subcommand(1);
  const auto add = [&](const char* name, const char* help, ClientVerb verb) {
    CLI::App* command = add_verb(*role, parsed, {name, help}, std::move(verb));
    command->add_option("name", parsed.change.role, "role name")->required();
    return command;
  };
  add("add", "create a role", changing(parsed, ChangeKind::add_role));
  add("delete", "delete a role", changing(parsed, ChangeKind::delete_role));
  add("get", "show a role's permissions, limits and usage",
      [&parsed](client::Client& client) { return role_get(client, parsed.change.role); });
  add_verb(*role, parsed, {"list", "list all roles"}, role_list);
  CLI::App* grant = add("grant-permission", "grant access to a key or a key range",
                        with_permission(parsed, ChangeKind::grant_permission));
  grant->add_option("access", parsed.access, "type of access")
      ->required()
      ->check(CLI::IsMember({"read", "write", "readwrite"}));
  add_key_range(*grant, parsed);
  add_key_range(*add("revoke-permission", "revoke access to a key or a key range",
                     with_permission(parsed, ChangeKind::revoke_permission)),
                parsed);
  add_limit_flags(*add("limit", "set a role's quota and rate limits; 0 removes a limit",
                       [&parsed](client::Client& client) {
                         return role_limit(client, parsed.change.role, parsed.limits);
                       }),
                  parsed.limits);
}

}  // namespace

void add_auth_commands(CLI::App& app, Parsed& parsed) {
  add_user_commands(app, parsed);
  add_role_commands(app, parsed);
  auto* auth = app.add_subcommand("auth", "enable or disable authentication");
  auth->require_subcommand(1);
  add_verb(*auth, parsed, {"enable", "require every client to log in"}, auth_enable);
  add_verb(*auth, parsed, {"disable", "give every client all permissions"},
           changing(parsed, ChangeKind::disable));
  add_verb(*auth, parsed, {"status", "show whether authentication is enabled"}, auth_status);
}

}  // namespace aspen::cli
