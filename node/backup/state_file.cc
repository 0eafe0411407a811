#include "node/backup/state_file.h"

#include <string>
#include <utility>

#include "node/base/bytes.h"
#include "node/base/checksum.h"
#include "node/port/files.h"

namespace aspen::backup {
namespace {

constexpr std::size_t state_file_bytes_max = kv::replay_part_bytes_max * kv::replay_parts_max;

std::string state_file_name(ClusterId cluster) {
  return std::string(state_file_prefix) + to_hex(cluster.value);
}

}  // namespace

Outcome<void> write_state_file(BackupStore& store, const kv::ReplicationBatch& state) {
  const std::string text = kv::encode(state);
  Writer out;
  out.u64(checksum64(text)).raw(text);
  return store.write(state_file_name(state.source.cluster), out.view());
}

Outcome<std::optional<kv::ReplicationBatch>> read_state_file(BackupStore& store,
                                                             ClusterId cluster) {
  const std::string path = store.path_of(state_file_name(cluster));
  const auto content = read_content(store.files(), path, state_file_bytes_max);
  if (!content) {
    const Code code = content.error().code;
    if (code == Code::not_found || code == Code::corrupt) return std::nullopt;
    return tl::unexpected(store.read_failure(path, content.error()));
  }
  Reader in(*content);
  const std::uint64_t checksum = in.u64();
  const std::string_view text = in.rest();
  if (!in.ok() || checksum != checksum64(text)) return std::nullopt;
  auto state = kv::decode_batch(text);
  if (!state) return tl::unexpected(file_failure(path, state.error()));
  if (state->source.cluster != cluster) return std::nullopt;
  return *std::move(state);
}

}  // namespace aspen::backup
