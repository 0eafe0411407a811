// The identity file of a data directory. The first byte says whether its checksum is made right.
// The laws: it comes back; a node starts with it or says why not, and starts the same way again.
#include "node/base/identity.h"

#include <cstring>

#include "node/base/checksum.h"
#include "node/base/limits.h"
#include "node/storage/data_directory/data_directory.h"
#include "tests/contract/sim_file_system.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::identity {
namespace {

class FixedEntropy final : public Entropy {
 public:
  void fill(std::span<std::byte> space) noexcept override {
    for (std::byte& byte : space) byte = std::byte{7};
  }
};

std::string seal(std::string_view text) {
  std::string out(text);
  constexpr std::size_t sum_bytes = sizeof(std::uint64_t);
  if (out.size() < sum_bytes) return out;
  const std::uint64_t sum = checksum64(text.substr(0, text.size() - sum_bytes));
  std::memcpy(out.data() + out.size() - sum_bytes, &sum, sum_bytes);
  return out;
}

// The identity that a node called n1 starts with; none if it does not start.
std::optional<Identity> start(FileSystem& files) {
  FixedEntropy entropy;
  NullLog log;
  data_directory::DataDirectory directory({files, entropy, log}, "data");
  ASPEN_ASSERT(directory.open() == nullptr);
  const auto failure = directory.load_identity("n1");
  if (failure == nullptr) return directory.identity();
  ASPEN_ASSERT(failure->exit_status != exit_clean);
  ASPEN_ASSERT(!failure->text.empty());
  return std::nullopt;
}

void check_start(const std::string& text) {
  contract::SimFileSystem files;
  files.replace("data/identity", text);
  const auto first = start(files);
  const auto again = start(files);
  ASPEN_ASSERT(first == again);
  if (!first) return;
  ASPEN_ASSERT(first->name == "n1");
  ASPEN_ASSERT(!first->removed);
}

std::vector<std::string> seeds() {
  Identity identity;
  identity.self.incarnation = {1, 2};
  identity.name = "n1";
  std::vector<std::string> made{input_of({1}, encode(identity))};
  identity.cluster = ClusterId(5);
  identity.self.id = NodeId(7);
  identity.bootstrap.members = {{.peer = identity.self,
                                 .name = "n1",
                                 .peer_address = "host:2380",
                                 .client_addresses = {"host:2379"}}};
  identity.started = true;
  made.push_back(input_of({1}, encode(identity)));
  identity.joined = true;
  made.push_back(input_of({1}, encode(identity)));
  identity.removed = true;
  made.push_back(input_of({0}, encode(identity)));
  return made;
}

void attempt(std::string_view input) {
  Reader in(input);
  const bool sealed = in.u8() % 2 != 0;
  const std::string text = sealed ? seal(in.rest()) : std::string(in.rest());
  comes_back(text, decode_identity, [](const Identity& identity) { return encode(identity); });
  check_start(text);
}

// Small files are read into a buffer of their largest size.
const Target target{"identity", seeds, attempt, {64, 4 * limits::small_file_bytes_max}};

}  // namespace
}  // namespace aspen::fuzz::identity
