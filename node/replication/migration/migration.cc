#include "node/replication/migration/migration.h"

#include <grpcpp/support/status_code_enum.h>

#include <cstdint>

#include "node/auth/fences.h"
#include "node/base/printable.h"
#include "node/replication/prefix/prefix_fence.h"

namespace aspen::replication {
namespace {

constexpr const char* allow_writes_advice =
    "--allow-writes, and then let no client write there until the cutover. Nothing was changed";

// Below its mark, a token has 16 bits for the source and 32 random ones. The source's bits say that
// every key behind the fence is a copy from that cluster, or may be replaced; 0 says nothing.
constexpr std::uint64_t source_token_mask = 0x0000'ffff'0000'0000;

std::uint64_t source_token_bits(std::uint64_t cluster) {
  return (cluster % 0xffff + 1) << 32;
}

std::string keys_of_import(const std::string& prefix) {
  return prefix.empty() ? "all keys" : "the prefix " + printable(prefix);
}

std::string abort_command(const std::string& prefix) {
  return "`aspenctl import abort" + (prefix.empty() ? "" : " --prefix " + printable(prefix)) + "`";
}

// Only an earlier run of this migration may have fenced any of its keys.
Outcome<void> refuse_other_fences(const FenceList& list, const std::string& prefix) {
  for (const auth::Fence& fence : list.fences) {
    if (!fence.prefix.starts_with(prefix) && !prefix.starts_with(fence.prefix)) continue;
    if (!auth::is_import(fence)) {
      return client::refused("a restore or move has fenced " + keys_of_import(fence.prefix) +
                             " in the destination: see `aspenctl prefix list`");
    }
    if (fence.token == auth::operator_import_token) {
      return client::refused(
          "the operator is migrating into the destination: set spec.bootstrap.etcd.switch, or "
          "remove spec.bootstrap.etcd");
    }
    if (fence.prefix == prefix) continue;
    return client::refused("the destination has an unfinished migration of " +
                           keys_of_import(fence.prefix) + ": run that again, or end it with " +
                           abort_command(fence.prefix));
  }
  return {};
}

// Returns the destination's revision.
Outcome<std::int64_t> set_import_fence(client::Client& to, const std::string& prefix,
                                       std::uint64_t token) {
  auto set = PrefixFence(to, prefix, token).begin_import();
  if (set || !prefix.empty()) return set;
  // A member of 0.5.0 takes the empty prefix for a missing key.
  const bool old = set.error().status == ::grpc::StatusCode::INVALID_ARGUMENT;
  // The text is etcd's, and so part of the API.
  if (!old && !set.error().message.starts_with("etcdserver: not capable")) return set;
  return client::refused(
      std::string("the destination can refuse clients' writes to all keys only while every member "
                  "runs 0.6.0 or newer: start or upgrade its members, use --prefix, or pass ") +
      allow_writes_advice);
}

// Checks the import, and fences its keys. Returns the token. `present`: the fence that was there.
Outcome<std::uint64_t> close_destination(client::Client& from, client::Client& to,
                                         ImportOptions options, const auth::Fence& present) {
  const std::uint64_t token = auth::import_token_bits | (new_fencing_token() & UINT32_MAX) | 2;
  const ExtraKeys asked = options.extra_keys;
  options.refuses_partial_copy = true;  // an unfinished run would have left its fence
  const bool fenced = auth::is_import(present);
  if (fenced) options.extra_keys = ExtraKeys::remove;
  const auto checked = check_import(from, to, options);
  if (!checked) return tl::unexpected(checked.error());
  const std::uint64_t source = source_token_bits(checked->source_cluster);
  // What only an earlier copy of this source has, the source has deleted since.
  const bool resumes = fenced && (present.token & source_token_mask) == source;
  if (asked == ExtraKeys::refuse && !resumes) {
    options.extra_keys = asked;
    // Safety: a client may have written between the check and the fence.
    const auto revision = fenced ? 0 : set_import_fence(to, options.prefix, token);
    if (!revision) return tl::unexpected(revision.error());
    const auto again =
        *revision == checked->destination_revision ? checked : check_import(from, to, options);
    if (!again && !fenced) static_cast<void>(PrefixFence(to, options.prefix, token).lift());
    if (!again) return tl::unexpected(again.error());
  }
  return set_import_fence(to, options.prefix, token | source).map([&](std::int64_t) {
    return token | source;
  });
}

}  // namespace

Outcome<ImportResult> migrate(client::Client& from, client::Client& to, ImportOptions options,
                              const ImportControl& control) {
  const auto list = list_fences(to);
  // On the way back the destination is etcd, which has no fences.
  if (!list && list.error().status == ::grpc::StatusCode::UNIMPLEMENTED) {
    return client::refused(
        std::string("the destination cannot refuse clients' writes, as it is etcd, and the copy "
                    "would undo them: pass ") +
        allow_writes_advice);
  }
  if (!list && list.error().status == ::grpc::StatusCode::PERMISSION_DENIED) {
    return client::refused(
        std::string("only the role root can make the destination refuse clients' writes: log in "
                    "with that role, or pass ") +
        allow_writes_advice);
  }
  if (!list) return tl::unexpected(list.error());
  const std::string& prefix = options.prefix;
  const auto token = refuse_other_fences(*list, prefix).and_then([&] {
    return close_destination(from, to, options, list->of(prefix));
  });
  if (!token) return tl::unexpected(token.error());
  options.fence = {prefix, auth::Fence::State::restoring, *token};
  options.extra_keys = ExtraKeys::remove;
  auto done = import_keys(from, to, options, control).and_then([&](const ImportResult& result) {
    return PrefixFence(to, prefix, *token).lift().map([&result](std::int64_t) { return result; });
  });
  if (done) return done;
  if (const auto left = list_fences(to); !left || left->of(prefix) == options.fence) {
    done.error().message += ". The destination refuses writes to " + keys_of_import(prefix) +
                            " until this command succeeds, or until " + abort_command(prefix);
  }
  return done;
}

Outcome<ImportResult> migrate_unfenced(client::Client& from, client::Client& to,
                                       ImportOptions options, const ImportControl& control) {
  // etcd has no fences, and only root may list them.
  FenceList list = list_fences(to).value_or(FenceList{});
  std::erase_if(list.fences, [](const auth::Fence& fence) { return !auth::is_import(fence); });
  if (auto alone = refuse_other_fences(list, options.prefix); !alone) {
    return tl::unexpected(alone.error());
  }
  if (auth::is_import(list.of(options.prefix))) {
    return client::refused(
        "an unfinished migration has fenced " + keys_of_import(options.prefix) +
        " in the destination: resume it without --allow-writes, or end it with " +
        abort_command(options.prefix));
  }
  if (options.extra_keys == ExtraKeys::remove) return import_keys(from, to, options, control);
  options.refuses_partial_copy = true;
  if (auto checked = check_import(from, to, options); !checked) {
    return tl::unexpected(checked.error());
  }
  options.extra_keys = ExtraKeys::remove;
  auto done = import_keys(from, to, options, control);
  if (!done) done.error().message += ". With --allow-writes, resuming needs --replace";
  return done;
}

Outcome<void> abort_migration(client::Client& to, const std::string& prefix) {
  const auto list = list_fences(to);
  if (!list && list.error().status == ::grpc::StatusCode::UNIMPLEMENTED) {
    return client::refused(
        "this cluster is etcd, where a migration sets no fence: to give up, stop the command that "
        "copies into it");
  }
  if (!list) return tl::unexpected(list.error());
  const auth::Fence fence = list->of(prefix);
  if (!auth::is_import(fence)) {
    return client::refused("this cluster has no unfinished migration of " + keys_of_import(prefix) +
                           ": `aspenctl prefix list` shows the prefixes that are `importing`");
  }
  return PrefixFence(to, prefix, fence.token).lift().map([](std::int64_t) {});
}

}  // namespace aspen::replication
