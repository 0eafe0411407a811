// snapshot save: a backup is taken from a member that has just shown that it is current. It answers
// a linearizable read first, and its snapshot reaches at least the revision of that answer.
#include <algorithm>
#include <memory>
#include <utility>

#include "node/backup/catalog.h"
#include "node/backup/cluster_calls.h"
#include "node/backup/failure.h"
#include "node/backup/snapshot.h"
#include "node/backup/unpacked_snapshot.h"
#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/port/files.h"

namespace aspen::backup {
namespace {

// A member as it was before its snapshot was taken.
struct Source {
  std::unique_ptr<client::Client> client;  // of its endpoint alone
  std::string endpoint;
  aspen::v1::StateResponse state;
  std::uint64_t applied_index = 0;
  std::int64_t revision = 0;  // the cluster's; 0: nobody could tell
  RoleHistory history{};
};

// What is wrong with our own file ends the command; what is wrong with a member, does not.
struct SaveFailure {
  enum class Of { file, member } of = Of::member;
  Failure failure;
};
template <class T>
using Attempt = tl::expected<T, SaveFailure>;

tl::unexpected<SaveFailure> of_member(Failure failure) {
  return tl::unexpected(SaveFailure{SaveFailure::Of::member, std::move(failure)});
}

tl::unexpected<SaveFailure> of_member(const Source& source, const std::string& why) {
  return of_member({client::Conclusion::refused, why, source.endpoint, Code::ok});
}

tl::unexpected<SaveFailure> of_file(Failure failure) {
  return tl::unexpected(SaveFailure{SaveFailure::Of::file, std::move(failure)});
}

Attempt<Source> reach(client::Options options, const std::string& endpoint) {
  options.endpoints = {endpoint};
  auto client = client::Client::create(options);
  if (!client) return of_member(client.error());
  auto state = (*client)->state(0);
  if (!state) return of_member(state.error());
  Source source{std::move(*client), endpoint, std::move(*state)};
  if (source.state.cluster_id() == 0) return of_member(source, "this node has no data");
  if (!source.state.checks_snapshots()) {
    return of_member(source,
                     "this member does not verify its snapshots: back it up with the aspenctl of "
                     "its own release, or upgrade it to 0.5.0");
  }
  return source;
}

// Learns the revision that a current member has.
Attempt<void> learn_revision(Source& source, const SaveOptions& save) {
  if (source.state.state() == aspen::v1::NODE_STATE_REMOVED) {
    return of_member(source, "this member was removed from the cluster, so its data is stale");
  }
  const auto header = current_header(*source.client);
  if (!header) return of_member(header.error());
  auto history = save.admit ? read_history(*source.client) : RoleHistory();
  if (!history) return of_member(history.error());
  source.revision = header->revision();
  source.history = std::move(*history);
  return {};
}

// Receives the snapshot into the file. The member has checked its content.
Attempt<void> download(const Source& source, SnapshotWriter& file, const SaveOptions& save) {
  const std::stop_token& stop = save.stop;
  std::uint64_t bytes = 0;
  Result<void> written;
  const auto received = source.client->snapshot(0, [&](std::string_view piece, std::uint64_t left) {
    written = file.append(piece);
    bytes += piece.size();
    if (save.meter) save.meter({"saving", bytes, bytes + left});
    return written && !stop.stop_requested();
  });
  if (!written) return of_file(file.failure(written.error()));
  if (stop.stop_requested()) return of_file(file.failure({Code::cancelled, "interrupted"}));
  if (!received) return of_member(received.error());
  return {};
}

Attempt<SavedSnapshot> save_from(const Source& source, BackupStore& store,
                                 const SaveOptions& save) {
  const std::string& path = save.file;
  const auto writer = store.create_snapshot(path, save.stop);
  if (!writer) return of_file(writer.error());
  SnapshotWriter& file = **writer;
  if (const auto got = download(source, file, save); !got) {
    return tl::unexpected(got.error());
  }
  const auto manifest = file.verify();
  if (save.stop.stop_requested()) return of_file(file.failure({Code::cancelled, "interrupted"}));
  if (!manifest && manifest.error().code == Code::io_error) {
    return of_file(file.failure(manifest.error()));
  }
  if (!manifest) {
    return of_member(source, "the member sent a damaged snapshot: " + reason_of(manifest.error()));
  }
  if (manifest->cluster.value != source.state.cluster_id()) {
    return of_member(source, "the endpoint now serves a different cluster");
  }
  if (manifest->revision < source.revision) {
    return of_member(source, "the member's data is stale: its snapshot is at revision " +
                                 std::to_string(manifest->revision) +
                                 ", but the cluster is at revision " +
                                 std::to_string(source.revision));
  }
  if (const auto named = file.publish(); !named) return of_file(file.failure(named.error()));
  return SavedSnapshot{path, *manifest, source.state.name(), NodeId(source.state.node_id()),
                       source.revision > 0};
}

// The member that has applied the most, and a removed one only if there is no other.
Attempt<Source> newest_of(const client::Options& options) {
  Attempt<Source> newest = of_member({});
  const auto rank = [](const Source& source) {
    return std::pair(source.state.state() != aspen::v1::NODE_STATE_REMOVED, source.applied_index);
  };
  for (const std::string& endpoint : options.endpoints) {
    auto source = reach(options, endpoint);
    if (!source) continue;
    const auto metrics = source->client->metrics(0);
    if (metrics) source->applied_index = metrics->applied().index();
    if (newest && newest->state.cluster_id() != source->state.cluster_id()) {
      return of_member(
          refusal("the endpoints belong to several clusters: specify the endpoints of one cluster",
                  Code::ok));
    }
    if (!newest || rank(*newest) < rank(*source)) newest = std::move(source);
  }
  return newest;
}

Failure none_is_current(const std::vector<Failure>& refusals, bool advise_stale) {
  ASPEN_ASSERT(!refusals.empty());
  std::string text = "no backup was made";
  bool answered = false;
  for (const Failure& one : refusals) {
    text += refusals.size() > 1 ? "\n  " : ": ";
    text += one.message + " (" + one.endpoint + ")";
    answered = answered || one.conclusion != client::Conclusion::unreachable;
  }
  if (answered && advise_stale) {
    text += "\nAfter permanent quorum loss, use --allow-stale to save the newest surviving data";
  }
  return {client::Conclusion::refused, text, "", Code::ok, 0, client::joined(refusals).reason};
}

}  // namespace

Outcome<SavedSnapshot> save_snapshot(const client::Options& options, const SaveOptions& save) {
  const auto store = open_store(save.file, StoreUse::new_snapshot);
  if (!store) return tl::unexpected(store.error());
  // Report a bad path before any member is asked.
  if (const auto trial = (*store)->create_snapshot(save.file, save.stop); !trial) {
    return tl::unexpected(trial.error());
  }
  std::vector<Failure> refusals;
  bool has_quorum = false;
  for (const std::string& endpoint : options.endpoints) {
    auto source = reach(options, endpoint);
    const Attempt<void> current =
        source ? learn_revision(*source, save) : of_member(source.error().failure);
    // A standby whose base copy is incomplete has nothing that could be restored.
    if (!current && current.error().failure.reason == Reason::not_primary)
      return tl::unexpected(current.error().failure);
    has_quorum = has_quorum || current.has_value();
    if (current && save.admit) {
      const auto admitted = save.admit(
          {options, ClusterId(source->state.cluster_id()), source->revision, source->history});
      if (!admitted) return tl::unexpected(admitted.error());
    }
    const Attempt<SavedSnapshot> saved =
        current ? save_from(*source, **store, save) : tl::unexpected(current.error());
    if (saved) return *saved;
    if (saved.error().of == SaveFailure::Of::file) return tl::unexpected(saved.error().failure);
    refusals.push_back(saved.error().failure);
  }
  if (!save.allow_stale) return tl::unexpected(none_is_current(refusals, !has_quorum));
  const auto newest = newest_of(options);
  if (!newest) {
    const bool silent = newest.error().failure.message.empty();
    return tl::unexpected(silent ? none_is_current(refusals, false) : newest.error().failure);
  }
  const Attempt<SavedSnapshot> saved = save_from(*newest, **store, save);
  if (!saved) return tl::unexpected(saved.error().failure);
  return *saved;
}

Outcome<std::unique_ptr<UnpackedSnapshot>> download_snapshot(const SourceCluster& cluster,
                                                             std::int64_t revision_min,
                                                             const BackupStore& store,
                                                             const std::stop_token& stop) {
  const std::string backup = store.path_of(catalog_name);
  Failure last{client::Conclusion::unreachable, "no member of the cluster is reachable", ""};
  for (const std::string& endpoint : cluster.options.endpoints) {
    const auto source = reach(cluster.options, endpoint);
    if (!source || source->state.cluster_id() != cluster.cluster.value) continue;
    auto unpacked = std::make_unique<UnpackedSnapshot>(store, backup, stop);
    bool taken = true;
    const auto received = source->client->snapshot(0, [&](std::string_view piece, std::uint64_t) {
      taken = unpacked->accept(piece).has_value();
      return taken && !stop.stop_requested();
    });
    const Outcome<void> checked =
        received || !taken ? unpacked->check() : tl::unexpected(received.error());
    const bool fits = checked && unpacked->manifest().cluster == cluster.cluster &&
                      unpacked->manifest().revision >= revision_min;
    if (fits) return unpacked;
    if (!checked) last = checked.error();
    if (stop.stop_requested()) break;
  }
  return tl::unexpected(std::move(last));
}

Outcome<std::unique_ptr<UnpackedSnapshot>> fetch_snapshot(const SourceCluster& cluster,
                                                          const BackupStore& store,
                                                          const std::stop_token& stop) {
  return download_snapshot(cluster, 0, store, stop).map_error([&store](Failure failure) {
    failure.conclusion = client::Conclusion::refused;
    failure.message = "cannot check whether this cluster owns " +
                      directory_of(store.path_of(catalog_name)) + ": " + failure.message;
    return failure;
  });
}

}  // namespace aspen::backup
