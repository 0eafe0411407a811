// snapshot save: a backup is taken from a member that has just shown that it is current. It answers
// a linearizable read first, and its snapshot reaches at least the revision of that answer.
#include <algorithm>
#include <future>
#include <memory>
#include <utility>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/cli/backup_target.h"
#include "node/cli/file_words.h"
#include "node/cli/snapshot.h"
#include "node/cli/unpacked_snapshot.h"
#include "node/port/thread_name.h"

namespace aspen::cli {
namespace {

// A member as it was before its snapshot was taken.
struct Source {
  std::unique_ptr<client::Client> client;  // of its endpoint alone
  std::string endpoint;
  aspen::v1::StateResponse state;
  std::uint64_t applied_index = 0;
  std::int64_t revision = 0;  // the cluster's; 0: nobody could tell
};

// What is wrong with our own file ends the command; what is wrong with a member, does not.
struct Refusal {
  enum class Of { file, member } of = Of::member;
  client::Failure failure;
};
template <class T>
using Attempt = tl::expected<T, Refusal>;

tl::unexpected<Refusal> of_member(client::Failure failure) {
  return tl::unexpected(Refusal{Refusal::Of::member, std::move(failure)});
}

tl::unexpected<Refusal> of_member(const Source& source, const std::string& why) {
  return of_member({client::Conclusion::refused, why, source.endpoint, Code::ok});
}

tl::unexpected<Refusal> of_file(client::Failure failure) {
  return tl::unexpected(Refusal{Refusal::Of::file, std::move(failure)});
}

Attempt<Source> reach(client::Options options, const std::string& endpoint) {
  options.endpoints = {endpoint};
  auto client = client::Client::create(options);
  if (!client) return of_member(client.error());
  auto state = (*client)->state(0);
  if (!state) return of_member(state.error());
  Source source{std::move(*client), endpoint, std::move(*state)};
  if (source.state.cluster_id() == 0) return of_member(source, "this node has no data");
  return source;
}

// Learns the revision that a current member has.
Attempt<void> learn_revision(Source& source) {
  if (source.state.state() == aspen::v1::NODE_STATE_REMOVED) {
    return of_member(source, "this member was removed from the cluster, so its data is stale");
  }
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  const auto read = source.client->range(request);
  if (!read) return of_member(read.error());
  source.revision = read->header().revision();
  return {};
}

Report report_of_backup(const std::string& file, const Source& source,
                        const snapshot::Manifest& manifest) {
  Report report;
  report.facts.emplace_back("file", file);
  add_manifest(manifest, report);
  report.facts.emplace_back("member", source.state.name());
  report.facts.emplace_back("node_id", to_hex(source.state.node_id()));
  report.facts.emplace_back("current", source.revision > 0);
  return report;
}

// What is wrong with the path is said before anybody is asked.
Attempt<void> try_to_write(const std::string& path, const std::stop_token& stop) {
  Machine machine{.stop = stop};
  const auto target = backup_target(machine, path);
  if (!target) return of_file(target.error());
  const auto opened = (*target)->open();
  if (!opened) return of_file((*target)->failure(opened.error()));
  return {};
}

// Receives the snapshot into the file, and unpacks it unless the member has checked its content.
Attempt<void> download(const Source& source, BackupTarget& file, UnpackedSnapshot& unpacked,
                       const std::stop_token& stop) {
  Result<void> written;
  client::Outcome<void> taken;
  const auto received = source.client->snapshot(0, [&](std::string_view piece) {
    written = file.append(piece);
    if (!source.state.checks_snapshots()) taken = unpacked.accept(piece);
    // The file's own check reports these two.
    if (!taken &&
        (taken.error().code == Code::corrupt || taken.error().code == Code::unsupported)) {
      taken = {};
    }
    return written && taken && !stop.stop_requested();
  });
  if (!written) return of_file(file.failure(written.error()));
  if (stop.stop_requested()) return of_file(file.failure({Code::cancelled, "interrupted"}));
  if (!taken) return of_file(taken.error());
  if (!received) return of_member(received.error());
  return {};
}

Attempt<Saved> save_from(const Source& source, const SaveArguments& arguments) {
  const std::string& path = arguments.file;
  Machine machine{.stop = arguments.stop};
  const auto target = backup_target(machine, path);
  if (!target) return of_file(target.error());
  BackupTarget& file = **target;
  if (const auto opened = file.open(); !opened) return of_file(file.failure(opened.error()));
  UnpackedSnapshot unpacked(path, arguments.stop);
  if (const auto got = download(source, file, unpacked, arguments.stop); !got) {
    return tl::unexpected(got.error());
  }
  auto checking = std::async(std::launch::async, [&] {
    name_this_thread("backup-check");
    return source.state.checks_snapshots() ? client::Outcome<void>() : unpacked.check();
  });
  const auto manifest = file.verify();
  const client::Outcome<void> checked = checking.get();
  if (arguments.stop.stop_requested())
    return of_file(file.failure({Code::cancelled, "interrupted"}));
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
  if (!checked && checked.error().code == Code::corrupt) {
    return of_member(source, "the member's state is damaged: " + checked.error().message);
  }
  // Where no check is possible at all, an unchecked backup is better than none.
  if (!checked && checked.error().code != Code::unsupported) return of_file(checked.error());
  if (const auto named = file.publish(); !named) return of_file(file.failure(named.error()));
  Report report = report_of_backup(path, source, *manifest);
  if (!checked) report.facts.emplace_back("unchecked", checked.error().message);
  return Saved{std::move(report), manifest->cluster, manifest->revision, checked.has_value()};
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
          {client::Conclusion::refused,
           "the endpoints belong to several clusters: specify the endpoints of one cluster", "",
           Code::ok});
    }
    if (!newest || rank(*newest) < rank(*source)) newest = std::move(source);
  }
  return newest;
}

client::Failure none_is_current(const std::vector<client::Failure>& refusals) {
  ASPEN_ASSERT(!refusals.empty());
  std::string text = "no backup was made";
  bool answered = false;
  for (const client::Failure& one : refusals) {
    text += refusals.size() > 1 ? "\n  " : ": ";
    text += one.message + " (" + one.endpoint + ")";
    answered = answered || one.conclusion != client::Conclusion::unreachable;
  }
  if (answered) {
    text += "\nAfter permanent quorum loss, use --allow-stale to save the newest surviving data";
  }
  return {client::Conclusion::refused, text, "", Code::ok};
}

}  // namespace

client::Outcome<Saved> save_snapshot(const client::Options& options,
                                     const SaveArguments& arguments) {
  if (const auto possible = try_to_write(arguments.file, arguments.stop); !possible) {
    return tl::unexpected(possible.error().failure);
  }
  std::vector<client::Failure> refusals;
  for (const std::string& endpoint : options.endpoints) {
    auto source = reach(options, endpoint);
    const Attempt<void> current =
        source ? learn_revision(*source) : of_member(source.error().failure);
    if (current && arguments.admit) {
      const auto admitted =
          arguments.admit({options, ClusterId(source->state.cluster_id()), source->revision});
      if (!admitted) return tl::unexpected(admitted.error());
    }
    const Attempt<Saved> saved =
        current ? save_from(*source, arguments) : tl::unexpected(current.error());
    if (saved) return *saved;
    if (saved.error().of == Refusal::Of::file) return tl::unexpected(saved.error().failure);
    refusals.push_back(saved.error().failure);
  }
  if (arguments.backup == Backup::current) return tl::unexpected(none_is_current(refusals));
  const auto newest = newest_of(options);
  if (!newest) {
    const bool silent = newest.error().failure.message.empty();
    return tl::unexpected(silent ? none_is_current(refusals) : newest.error().failure);
  }
  const Attempt<Saved> saved = save_from(*newest, arguments);
  if (!saved) return tl::unexpected(saved.error().failure);
  return *saved;
}

client::Outcome<Report> snapshot_save(const client::Options& options,
                                      const SaveArguments& arguments) {
  return save_snapshot(options, arguments).map([](const Saved& saved) { return saved.report; });
}

client::Outcome<std::unique_ptr<UnpackedSnapshot>> fetch_snapshot(const Applicant& applicant,
                                                                  const std::string& backup,
                                                                  const std::stop_token& stop) {
  client::Failure last{client::Conclusion::refused, "no member of the cluster is reachable", ""};
  for (const std::string& endpoint : applicant.options.endpoints) {
    const auto source = reach(applicant.options, endpoint);
    if (!source || source->state.cluster_id() != applicant.cluster.value) continue;
    auto unpacked = std::make_unique<UnpackedSnapshot>(backup, stop);
    bool taken = true;
    const auto received = source->client->snapshot(0, [&](std::string_view piece) {
      taken = unpacked->accept(piece).has_value();
      return taken && !stop.stop_requested();
    });
    const client::Outcome<void> checked =
        received || !taken ? unpacked->check() : tl::unexpected(received.error());
    if (checked && unpacked->manifest().cluster == applicant.cluster) return unpacked;
    if (!checked) last = checked.error();
    if (stop.stop_requested()) break;
  }
  last.conclusion = client::Conclusion::refused;
  last.message = "cannot check whether this cluster owns " + snapshot::directory_of(backup) + ": " +
                 last.message;
  return tl::unexpected(std::move(last));
}

}  // namespace aspen::cli
