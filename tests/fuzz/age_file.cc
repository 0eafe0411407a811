// An encrypted file's front, a file of keys, and what stands behind a sound front. The choice:
// which of them. The laws: a refusal says why; who holds the key finds the payload behind the
// header; nothing is read from a payload but what was sealed.
#include "node/backup/age/header.h"
#include "node/backup/age/payload.h"
#include "node/backup/age/sealed_files.h"
#include "tests/contract/sim_file_system.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::age_file {
namespace {

using namespace backup::age;

constexpr int keys = 1;
constexpr int payload = 2;
constexpr std::string_view content = "a backup";

class Zeros final : public Entropy {
 public:
  void fill(std::span<std::byte> space) noexcept override {
    for (std::byte& each : space) each = std::byte{1};
  }
};

const std::string& key_file() {
  static const std::string text = [] {
    Zeros entropy;
    return make_key_file(entropy);
  }();
  return text;
}

std::string sealed_content() {
  std::string sealed(payload_nonce_bytes, 'n');
  Payload(FileKey(), sealed).seal(0, Place::last, content, sealed);
  return sealed;
}

void check_payload(std::string_view sealed) {
  static const std::string front = [] {
    Zeros entropy;
    return write_header({}, parse_keys(key_file()).value().readers, entropy);
  }();
  contract::SimFileSystem files;
  files.replace("backup", front + std::string(sealed));
  const auto file = SealedFiles(files, {}, FileKey()).open("backup", OpenMode::existing);
  if (!file) return;
  std::string text((*file)->size_bytes().value(), '\0');
  const auto read = (*file)->read(0, text);
  ASPEN_ASSERT(read.has_value() == (sealed == sealed_content()));
  ASPEN_ASSERT(!read || text == content);
}

std::vector<std::string> seeds() {
  Zeros entropy;
  const Keys own = parse_keys(key_file()).value();
  return {input_of({payload}, sealed_content()), input_of({keys}, key_file()),
          input_of({0}, write_header({}, own.readers, entropy)),
          input_of({0}, write_header({}, {own.readers[0], own.readers[0]}, entropy))};
}

void attempt(std::string_view input) {
  Reader in(input);
  const int choice = in.u8() % 3;
  const std::string_view text = in.rest();
  if (choice == payload) return check_payload(text);
  if (choice == keys) {
    const auto read = parse_keys(text);
    ASPEN_ASSERT(read ? !read->readers.empty() : !std::string_view(read.error().what).empty());
    return;
  }
  static const Keys own = parse_keys(key_file()).value();
  const auto header = read_header(text, own.secret);
  if (header) {
    ASPEN_ASSERT(header->size_bytes <= text.size());
    ASPEN_ASSERT(read_header(text, header->key).has_value());
  } else {
    ASPEN_ASSERT(!std::string_view(header.error().what).empty());
  }
}

// The library makes tables when it is used first.
const Target target{"age_file", seeds, attempt, {1024, 8 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::age_file
