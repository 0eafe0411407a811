#include "node/backup/etcd_export.h"

#include <memory>
#include <string_view>
#include <utility>

#include "node/auth/codec.h"
#include "node/auth/fences.h"
#include "node/backup/cluster_calls.h"
#include "node/backup/store.h"
#include "node/backup/unpacked_snapshot.h"
#include "node/base/assert.h"
#include "node/base/printable.h"
#include "node/kv/layout.h"
#include "node/port/files.h"
#include "node/storage/etcd_files/export.h"

namespace aspen::backup {
namespace {

using ExportSource = std::unique_ptr<UnpackedSnapshot>;

Outcome<ExportSource> unpack_stored(const BackupStore& target, const ExportOptions& request) {
  const auto store = open_store(request.from);
  if (!store) return tl::unexpected(store.error());
  auto unpacked = std::make_unique<UnpackedSnapshot>(target, request.file, request.stop);
  return unpacked->read(**store, request.from).map([&unpacked] { return std::move(unpacked); });
}

// `options` has one endpoint.
Outcome<ExportSource> unpack_member(const client::Options& options, const BackupStore& target,
                                    const ExportOptions& request) {
  const auto client = client::Client::create(options);
  if (!client) return tl::unexpected(client.error());
  const auto header = current_header(**client);
  if (!header) return tl::unexpected(header.error());
  auto unpacked = std::make_unique<UnpackedSnapshot>(target, request.file, request.stop);
  bool taken = true;
  std::uint64_t bytes = 0;
  const auto received = (*client)->snapshot(0, [&](std::string_view piece, std::uint64_t left) {
    bytes += piece.size();
    if (request.meter) request.meter({"saving", bytes, bytes + left});
    taken = unpacked->accept(piece).has_value();
    return taken && !request.stop.stop_requested();
  });
  if (!received && taken) return tl::unexpected(received.error());
  if (const auto checked = unpacked->check(); !checked) return tl::unexpected(checked.error());
  if (unpacked->manifest().revision < header->revision()) {
    return tl::unexpected(refusal("the member's data is stale", Code::unavailable));
  }
  return unpacked;
}

Outcome<ExportSource> unpack_cluster(const client::Options& options, const BackupStore& target,
                                     const ExportOptions& request) {
  Outcome<ExportSource> source = tl::unexpected(refusal("no endpoint was given"));
  client::Options single = options;
  for (const std::string& endpoint : options.endpoints) {
    single.endpoints = {endpoint};
    source = unpack_member(single, target, request);
    if (source || request.stop.stop_requested()) break;
  }
  return source;
}

std::string omitted_prefixes(const StateView& view) {
  const auth::Fences all =
      auth::decode<auth::Fences>(view.get(kv::layout::fences_row).value_or("").value_or(""))
          .value_or(auth::Fences());
  std::string text;
  for (const auth::Fence& each : all.fences) {
    if (auth::is_hidden(each))
      text.append(text.empty() ? "the file leaves out incomplete prefixes: " : ", ")
          .append(printable(each.prefix));
  }
  return text;
}

// Returns the file's size.
Result<std::uint64_t> write_etcd_file(const StateView& view, File& file, const Meter& meter) {
  etcd_files::EtcdExport source(view);
  Result<bool> measured = false;
  while (measured && !*measured) measured = source.measure();
  if (!measured) return tl::unexpected(measured.error());
  for (std::uint64_t offset = 0; offset < source.size_bytes();) {
    const auto piece = source.next();
    if (!piece) return tl::unexpected(piece.error());
    const std::string_view part = *piece;
    if (const auto done = file.write(offset, {&part, 1}); !done)
      return tl::unexpected(done.error());
    offset += part.size();
    if (meter) meter({"exporting", offset, source.size_bytes()});
  }
  return file.sync().map([&source] { return source.size_bytes(); });
}

}  // namespace

Outcome<ExportedSnapshot> export_for_etcd(const client::Options& options,
                                          const ExportOptions& request) {
  const std::string& path = request.file;
  if (path.starts_with("s3://")) return tl::unexpected(refusal(path + ": give a local path"));
  const auto target = open_store(path);
  if (!target) return tl::unexpected(target.error());
  platform::posix::PosixFileSystem files;
  if (files.open(path, OpenMode::existing)) {
    return tl::unexpected(refusal(path + " exists: choose another name", Code::already_exists));
  }
  const std::string part = path + ".part";
  const auto file = files.open(part, OpenMode::create_new);
  if (!file) return tl::unexpected(file_failure(part, file.error()));
  const auto discard = [&] { ASPEN_MAYBE(files.remove(part).has_value()); };
  const std::stop_callback on_stop(request.stop, discard);
  const auto source = request.from.empty() ? unpack_cluster(options, **target, request)
                                           : unpack_stored(**target, request);
  if (!source) {
    discard();
    return tl::unexpected(source.error());
  }
  const auto size_bytes = write_etcd_file((*source)->state().view(), **file, request.meter);
  const Result<void> named =
      size_bytes.and_then([&](std::uint64_t) { return files.rename(part, path); }).and_then([&] {
        return files.sync_directory(directory_of(path));
      });
  if (!named) {
    discard();
    return tl::unexpected(file_failure(path, named.error()));
  }
  return ExportedSnapshot{path, (*source)->manifest().revision, *size_bytes,
                          omitted_prefixes((*source)->state().view())};
}

}  // namespace aspen::backup
