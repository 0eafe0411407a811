#include "node/net/tls/hmac_authenticator.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace aspen::net::tls {
namespace {

std::string file_with(const std::string& text, mode_t mode) {
  static int count = 0;
  const std::string path =
      testing::TempDir() + "secret" + std::to_string(::getpid()) + "_" + std::to_string(++count);
  std::ofstream(path, std::ios::binary) << text;
  ::chmod(path.c_str(), mode);
  return path;
}

std::string hex(const Digest& digest) {
  std::string text;
  for (const std::uint8_t byte : digest) {
    text += "0123456789abcdef"[byte >> 4];
    text += "0123456789abcdef"[byte & 15];
  }
  return text;
}

// RFC 4231, test case 2.
TEST(HmacAuthenticator, AgreesWithThePublishedVector) {
  const HmacAuthenticator authenticator("Jefe");
  EXPECT_EQ(hex(authenticator.mac("what do ya want for nothing?")),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

TEST(HmacAuthenticator, OtherSecretGivesAnotherDigest) {
  const HmacAuthenticator a("0123456789abcdef");
  const HmacAuthenticator b("0123456789abcdeg");
  EXPECT_TRUE(a.equal(a.mac("m"), a.mac("m")));
  EXPECT_FALSE(a.equal(a.mac("m"), b.mac("m")));
  EXPECT_FALSE(a.equal(a.mac("m"), a.mac("n")));
  EXPECT_FALSE(HmacAuthenticator("").secret());
  EXPECT_NE(HmacAuthenticator("").mac("m"), Digest{});
}

TEST(HmacAuthenticator, ASecretIsTheSameHoweverItsFileWasSaved) {
  const std::string secret = "0123456789abcdef";
  const std::string saved[] = {secret,        secret + "\n",    secret + "\r\n",
                               secret + "\r", secret + " \n\n", "\xef\xbb\xbf" + secret};
  for (const std::string& bytes : saved) {
    const auto loaded = HmacAuthenticator::load(file_with(bytes, 0600));
    ASSERT_TRUE(loaded) << loaded.error().what;
    EXPECT_EQ(loaded->authenticator->mac("m"), HmacAuthenticator(secret).mac("m"))
        << testing::PrintToString(bytes);
    EXPECT_TRUE(loaded->warnings.empty());
  }
}

TEST(HmacAuthenticator, TextInAnotherEncodingIsRefusedAndNeverAnotherSecret) {
  const std::string secret = "0123456789abcdef";
  std::string little;
  for (const char c : secret) little.append({c, '\0'});
  const std::string big = '\0' + little.substr(0, little.size() - 1);
  std::string little32;
  for (const char c : secret) little32.append({c, '\0', '\0', '\0'});
  const std::string big32(little32.rbegin(), little32.rend());
  const auto refusal_of = [&](const std::string& bytes) -> std::string {
    const auto loaded = HmacAuthenticator::load(file_with(bytes, 0600));
    return loaded ? "" : loaded.error().what;
  };
  for (const std::string& bytes :
       {little, big, "\xff\xfe" + little, "\xfe\xff" + big, "\xff\xfe" + secret, little32, big32,
        std::string("\xff\xfe\0\0", 4) + little32, std::string("\0\0\xfe\xff", 4) + big32}) {
    EXPECT_TRUE(refusal_of(bytes).contains("UTF-16")) << testing::PrintToString(bytes);
  }
  std::string cyrillic;
  for (const char c : secret) cyrillic.append({c, '\x04'});
  for (const std::string& bytes : {cyrillic, '\x04' + cyrillic.substr(0, cyrillic.size() - 1),
                                   secret + std::string("\r\0\n\0", 4)}) {
    EXPECT_TRUE(refusal_of(bytes).contains("UTF-16")) << testing::PrintToString(bytes);
  }
  EXPECT_TRUE(refusal_of("\ufeff\ufeff" + secret).contains("two byte order marks"));
  EXPECT_TRUE(refusal_of(little32).contains("restart all members together"));
  EXPECT_TRUE(refusal_of(secret + "\x1a").contains("Ctrl-Z"));
  EXPECT_TRUE(refusal_of(secret + "\rmore").contains("CR alone"));
}

TEST(HmacAuthenticator, ABlankFileIsNoSecret) {
  for (const char blank : {' ', '\n', '\t', '\v', '\f', '\0'}) {
    for (const std::size_t size : {0U, 16U, 33U}) {
      EXPECT_FALSE(HmacAuthenticator::load(file_with(std::string(size, blank), 0600)))
          << size << " of " << int{blank};
    }
  }
}

TEST(HmacAuthenticator, LettersBeyondAsciiAreWarnedAbout) {
  for (const char* secret :
       {"Gr\u00fc\u00dfe aus K\u00f6ln am Rhein", "Gr\xfc\xdf aus K\xf6ln am Rhein"}) {
    const auto loaded = HmacAuthenticator::load(file_with(secret, 0600));
    ASSERT_EQ(loaded->warnings.size(), 1U);
    EXPECT_NE(loaded->warnings[0].find("non-ASCII"), std::string::npos);
  }
}

// As of `head -c 32 /dev/urandom`.
TEST(HmacAuthenticator, RandomBytesAreTakenAsTheyAre) {
  const std::string secret = "\xf0\xfe\x01 0123456789\r\nabcdef ";
  const auto loaded = HmacAuthenticator::load(file_with(secret + "\n", 0600));
  ASSERT_TRUE(loaded) << loaded.error().what;
  EXPECT_EQ(loaded->authenticator->mac("m"), HmacAuthenticator(secret).mac("m"));
}

TEST(HmacAuthenticator, FileThatOthersCanOpenIsRefused) {
  std::string folder = "/tmp/aspen-secret-XXXXXX";  // others may be unable to enter $TMPDIR
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const std::string path = folder + "/secret";
  std::ofstream(path) << "0123456789abcdef";
  const auto load_with = [&](mode_t of_folder, mode_t of_file) {
    ::chmod(folder.c_str(), of_folder);
    ::chmod(path.c_str(), of_file);
    return HmacAuthenticator::load(path);
  };
  for (const mode_t mode : {0644U, 0602U}) {
    const auto open = load_with(0711, mode);
    EXPECT_EQ(open ? Code::ok : open.error().code, Code::permission_denied) << mode;
  }
  EXPECT_TRUE(load_with(0755, 0640));
  const auto loaded = load_with(0700, 0644);
  std::filesystem::remove_all(folder);
  ASSERT_TRUE(loaded);
  ASSERT_EQ(loaded->warnings.size(), 1U);
  EXPECT_NE(loaded->warnings[0].find("chmod"), std::string::npos);
}

TEST(HmacAuthenticator, BadFileIsRefusedByName) {
  EXPECT_EQ(HmacAuthenticator::load("/nonexistent/secret").error().code, Code::not_found);
  EXPECT_EQ(HmacAuthenticator::load(file_with("short\n", 0600)).error().code,
            Code::invalid_argument);
  EXPECT_EQ(HmacAuthenticator::load(file_with(std::string(5000, 'x'), 0600)).error().code,
            Code::invalid_argument);
  EXPECT_EQ(HmacAuthenticator::load("/").error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace aspen::net::tls
