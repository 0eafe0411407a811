#include "node/storage/data_directory/founding.h"

#include <vector>

#include "node/base/assert.h"
#include "node/crypto/sha256.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/snapshot/part_directory.h"

namespace aspen::data_directory {

Identity found_cluster(Entropy& entropy, const Member& member, ClusterId cluster) {
  const auto drawn = [&entropy] {
    const std::uint64_t value = entropy.u64();
    return value == 0 ? 1 : value;
  };
  Identity identity;
  identity.cluster = cluster.value == 0 ? ClusterId(drawn()) : cluster;
  identity.self = PeerId{NodeId(drawn()), {drawn(), drawn()}};
  identity.name = member.name;
  identity.bootstrap.members.push_back(member);
  identity.bootstrap.members.front().peer = identity.self;
  ASPEN_ASSERT(identity.initialised());
  return identity;
}

Result<kv::Revision> read_back(const std::string& data_directory, const kv::AppliedConfig& config) {
  const auto state = open_state(data_directory);
  if (!state) return tl::unexpected<Error>(state.error());
  const Result<kv::Store> store = kv::Store::open(**state);
  if (!store) return tl::unexpected<Error>(store.error());
  if (store->applied() != config.id || store->config() != config) {
    return fail(Code::no_space, "cannot write the state to disk: free some disk space");
  }
  return store->revision();
}

Result<void> begin_log_behind(FileSystem& files, const std::string& data_directory,
                              const snapshot::Manifest& manifest) {
  const std::string folder = data_directory + "/" + snapshots_folder;
  if (Result<void> made = files.create_directory(folder); !made) return made;
  const std::string text = snapshot::encode(manifest);
  snapshot::PartDirectory kept(files, folder, crypto::sha256(text));
  return kept.keep_manifest(text);
}

void clear_folder(FileSystem& files, const std::string& folder) {
  std::vector<std::string> folders{folder};
  for (std::size_t i = 0; i < folders.size(); ++i) {
    const std::string at = folders[i];
    const auto inside = [&at](const std::string& name) {
      return std::string(at).append("/").append(name);
    };
    for (const std::string& name : files.list(at).value_or(std::vector<std::string>())) {
      ASPEN_MAYBE(files.remove(inside(name)).has_value());
    }
    for (const std::string& name :
         files.list_directories(at).value_or(std::vector<std::string>())) {
      folders.push_back(inside(name));
    }
  }
  for (std::size_t i = folders.size() - 1; i > 0; --i) {
    ASPEN_MAYBE(files.remove_directory(folders[i]).has_value());
  }
}

}  // namespace aspen::data_directory
