// Encrypted files show what is in them to whoever has the key, whole, whoever wrote them.
#include "node/backup/age/sealed_files.h"

#include <gtest/gtest.h>

#include "node/actors/sim/sim_entropy.h"
#include "node/backup/age/payload.h"
#include "node/backup/age/sealer.h"
#include "node/base/base64.h"
#include "node/base/prng.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::backup::age {
namespace {

// By age 1.1.1, of the text "what is in it".
constexpr const char* foreign_key =
    "AGE-SECRET-KEY-1JTQY5925UFT065HG0MZSNP5TYLJTHVSXKGCV69DR04QVQUCGP9YQ3JUK3E";
constexpr const char* foreign_public_key =
    "age1d6t8e0hy998a3nc9q9uwj4nrhcw5qfxgdkgv5kz8veddaf90g94qetugpg";
constexpr const char* foreign_file =
    "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBnamJ4cG9iQnJQb3VxU2RVNmlydkxEeExMUXpZV21QWlo3VW"
    "JGV0tPNkY4ClljT0dFaktSYXF0bjRIc2hHdXJXZndNY2ZTYmlnUkg5b1VUVFpyNEFJd3MKLS0tIHEzNmtpZGFkR05m"
    "MnRGWmF1L0NvSG81bk10emtpSnFVdzUvdXhGdlFXNG8K39hJsCoVrX3D1B2t56K9JRM8TXyS22BXhutdKAErX1neN2"
    "YL0OTq3+wOGjP5";

class AgeFiles : public testing::Test {
 protected:
  AgeFiles() {
    EXPECT_TRUE(disk.create_directory("d").has_value());
    own = parse_keys(make_key_file(entropy)).value();
    other = parse_keys(make_key_file(entropy)).value();
  }

  void write(std::string_view content) {
    static_cast<void>(disk.remove("d/f"));  // the one before
    const auto file = disk.open("d/f", OpenMode::create_new);
    ASSERT_TRUE(file.has_value());
    ASSERT_TRUE((*file)->write(0, std::span(&content, 1)).has_value());
  }
  Result<std::string> read(const Keys& keys, std::uint64_t offset = 0,
                           std::size_t size = 10'000'000) {
    SealedFiles files(disk, keys.secret);
    const auto file = files.open("d/f", OpenMode::existing);
    if (!file) return tl::unexpected<Error>(file.error());
    std::string text(size, '\0');
    const auto done = (*file)->read(offset, text);
    if (!done) return tl::unexpected<Error>(done.error());
    text.resize(*done);
    return text;
  }

  contract::SimFileSystem disk;
  sim::SimEntropy entropy{Prng(7)};
  Keys own;
  Keys other;
};

std::string text_of(std::size_t size) {
  Prng prng(size);
  std::string text(size, '\0');
  for (char& c : text) c = static_cast<char>(prng.next());
  return text;
}

TEST_F(AgeFiles, GiveBackWhatWasSealed) {
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, piece_bytes - 1, piece_bytes,
                                 piece_bytes + 1, 3 * piece_bytes, 3 * piece_bytes + 77}) {
    const std::string text = text_of(size);
    Sealer sealer(own, entropy);
    std::string sealed;
    for (std::size_t at = 0; at < size; at += 50'000) {
      sealed += sealer.add(std::string_view(text).substr(at, 50'000));
    }
    write(sealed + sealer.finish());
    EXPECT_EQ(read(own), text) << size;
    EXPECT_EQ(read(own, size / 2, 70'000), text.substr(size / 2, 70'000)) << size;
  }
}

TEST_F(AgeFiles, OfTheProgramAgeAreRead) {
  const auto keys = parse_keys(std::string("# created: once\n") + foreign_key + "\n");
  ASSERT_TRUE(keys.has_value());
  write(decode_base64(foreign_file, Base64Syntax::lenient).value());
  EXPECT_EQ(read(*keys), "what is in it");
}

TEST_F(AgeFiles, AreClosedToOthers) {
  write(seal_whole(own, entropy, "secret"));
  const auto refused = read(other);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Code::unauthenticated);
  EXPECT_EQ(read({}).error().code, Code::unauthenticated);
}

TEST_F(AgeFiles, ArePlainWhereNobodyEncryptedThem) {
  write("plain");
  EXPECT_EQ(read(own), "plain");
  EXPECT_EQ(read({}), "plain");
}

// Each byte counts, and none may be missing or added.
TEST_F(AgeFiles, AreWholeOrRefused) {
  const std::string text = text_of(2 * piece_bytes);
  const std::string sealed = seal_whole(own, entropy, text);
  for (std::size_t at = first_line.size(); at < sealed.size(); at += at < 400 ? 1 : 9'973) {
    std::string changed = sealed;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    write(changed);
    EXPECT_FALSE(read(own).has_value()) << at;
  }
  for (const std::size_t cut :
       {std::size_t{1}, tag_bytes, piece_bytes + tag_bytes, sealed.size() - 300}) {
    write(sealed.substr(0, sealed.size() - cut));
    EXPECT_FALSE(read(own).has_value()) << cut;
  }
  // What is left then has the size of an empty file.
  write(sealed.substr(0, seal_whole(own, entropy, "").size()));
  EXPECT_FALSE(read(own).has_value());
  write(sealed + sealed.substr(sealed.size() - piece_bytes - tag_bytes));
  EXPECT_FALSE(read(own).has_value());
}

TEST(AgeKeys, AreReadAsPeopleKeepThem) {
  const std::string text = std::string(" ") + foreign_key + " \r\n\n# mine\n" + foreign_public_key;
  const auto keys = parse_keys(text);
  ASSERT_TRUE(keys.has_value()) << keys.error().what;
  EXPECT_EQ(keys->secret.size(), 1U);
  EXPECT_EQ(keys->readers.size(), 1U);  // the second line names the first one's
}

TEST(AgeKeys, AreRefusedWhereTheyAreMistyped) {
  std::string wrong = foreign_key;
  wrong[30] = wrong[30] == 'Q' ? 'P' : 'Q';
  const auto mistyped = parse_keys("# a\n" + wrong);
  ASSERT_FALSE(mistyped.has_value());
  EXPECT_EQ(mistyped.error().detail, 2U);
  EXPECT_FALSE(parse_keys("correct horse battery staple").has_value());
  EXPECT_FALSE(parse_keys("# nothing else\n").has_value());
}

}  // namespace
}  // namespace aspen::backup::age
