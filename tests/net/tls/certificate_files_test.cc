#include "node/net/tls/certificate_files.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <vector>

#include "node/base/checksum.h"
#include "tests/contract/clocks.h"
#include "tests/contract/counting_telemetry.h"
#include "tests/contract/kept_log.h"
#include "tests/support/certificates.h"

namespace aspen::net::tls {
namespace {

using std::chrono::hours;
using std::chrono::seconds;
using support::CertificateAuthority;
using support::CertificateSpec;
using support::Issued;
using support::replace_file;

class CertificateFiles : public testing::Test {
 protected:
  void SetUp() override {
    folder = testing::TempDir() + "certificates" + std::to_string(::getpid()) + "_" +
             testing::UnitTest::GetInstance()->current_test_info()->name();
    std::filesystem::remove_all(folder);
    std::filesystem::create_directories(folder);
    write(authority.issue(spec()), authority.certificate());
  }
  void TearDown() override { std::filesystem::remove_all(folder); }

  static CertificateSpec spec(hours begin = hours(-1), hours end = hours(100)) {
    CertificateSpec made;
    made.hosts = {"n1"};
    made.begin = begin;
    made.end = end;
    return made;
  }
  void write(const Issued& issued, const std::string& bundle) const {
    replace_file(paths().cert, issued.certificate);
    replace_file(paths().key, issued.key);
    replace_file(paths().ca, bundle);
  }
  [[nodiscard]] CertificatePaths paths() const {
    return {folder + "/tls.crt", folder + "/tls.key", folder + "/ca.crt"};
  }
  Checked<std::unique_ptr<FileCertificates>> load(CertificateUse use = CertificateUse::peer,
                                                  Duration interval = hours(1)) {
    return FileCertificates::load({paths(), use, interval}, {clock, log, telemetry});
  }
  // What the thread would do in two intervals.
  static void poll_twice(FileCertificates& files) {
    files.poll();
    files.poll();
  }
  double failures() { return telemetry.value("aspen_certificate_reload_failures_total use=peer"); }

  std::string folder;
  CertificateAuthority authority{"authority", hours(1000)};
  CertificateAuthority foreign{"foreign"};
  SteadyClock clock;
  KeptLog log;
  CountingTelemetry telemetry;
};

TEST_F(CertificateFiles, AreLoadedAndTheirExpiryIsAMetric) {
  const auto files = load();
  ASSERT_TRUE(files) << files.error().text;
  EXPECT_EQ((*files)->current()->ca, authority.certificate());
  EXPECT_GT((*files)->current()->since.ns, 0);
  const double expiry = telemetry.value("aspen_certificate_expiry_seconds use=peer");
  const double expected = static_cast<double>(clock.wall().ns) / 1e9 + seconds(hours(100)).count();
  EXPECT_NEAR(expiry, expected, 60);
  EXPECT_EQ(failures(), 0);
}

TEST_F(CertificateFiles, ExpireWithTheirCaIfThatIsEarlier) {
  CertificateAuthority brief("brief", hours(50));
  const auto hours_left = [this] {
    EXPECT_TRUE(load());
    const double expiry = telemetry.value("aspen_certificate_expiry_seconds use=peer");
    return (expiry - static_cast<double>(clock.wall().ns) / 1e9) / 3600;
  };
  write(brief.issue(spec()), brief.certificate() + authority.certificate());
  EXPECT_NEAR(hours_left(), 50, 0.1);
  write(authority.issue(spec()), brief.certificate() + authority.certificate());
  EXPECT_NEAR(hours_left(), 100, 0.1);
}

constexpr const char* encrypted_key =
    "-----BEGIN ENCRYPTED PRIVATE KEY-----\n"
    "MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAgAAAAAAAAAAAICCAAw\n"
    "-----END ENCRYPTED PRIVATE KEY-----\n";

// Each refusal names the flag and the file, says what is wrong and what is accepted.
TEST_F(CertificateFiles, BadOnesAreRefusedByNameAtTheStart) {
  const Issued good = authority.issue(spec());
  const Issued other = authority.issue(spec());
  CertificateSpec only_server = spec();
  only_server.usage = support::Usage::server;
  const std::string& bundle = authority.certificate();
  struct Case {
    Issued issued;
    std::string bundle;
    Code code;
    std::vector<std::string> says;
  };
  const Case cases[] = {
      {{"", good.key}, bundle, Code::invalid_argument, {"--peer-tls-cert", "tls.crt", "empty"}},
      {{"x", good.key}, bundle, Code::invalid_argument, {"--peer-tls-cert", "expected PEM"}},
      {{good.certificate.substr(0, 300), good.key},
       bundle,
       Code::invalid_argument,
       {"--peer-tls-cert", "truncated"}},
      {{std::string(300 * 1024, 'x'), good.key},
       bundle,
       Code::invalid_argument,
       {"--peer-tls-cert", "256 KiB"}},
      {{good.certificate, "x"}, bundle, Code::invalid_argument, {"--peer-tls-key", "tls.key"}},
      {{good.certificate, encrypted_key},
       bundle,
       Code::invalid_argument,
       {"--peer-tls-key", "is encrypted"}},
      {{good.certificate, other.key},
       bundle,
       Code::invalid_argument,
       {"--peer-tls-key", "--peer-tls-cert", "does not match"}},
      {authority.issue(spec(hours(-9), hours(-1))),
       bundle,
       Code::failed_precondition,
       {"--peer-tls-cert", "tls.crt", "expired at", "renewed"}},
      {authority.issue(spec(hours(1), hours(9))),
       bundle,
       Code::failed_precondition,
       {"--peer-tls-cert", "not valid before", "clock"}},
      {authority.issue(only_server),
       bundle,
       Code::invalid_argument,
       {"--peer-tls-cert", "serverAuth and clientAuth"}},
      {foreign.issue(spec()),
       bundle,
       Code::invalid_argument,
       {"--peer-tls-cert", "not issued by", "--peer-tls-ca", "ca.crt"}},
      {good, "x", Code::invalid_argument, {"--peer-tls-ca", "ca.crt", "expected PEM"}},
      {good,
       CertificateAuthority("old", hours(-1)).certificate(),
       Code::failed_precondition,
       {"--peer-tls-ca", "expired"}},
  };
  for (const Case& each : cases) {
    write(each.issued, each.bundle);
    const auto files = load();
    ASSERT_FALSE(files) << each.says.back();
    EXPECT_EQ(files.error().code, each.code) << files.error().text;
    for (const std::string& says : each.says) {
      EXPECT_NE(files.error().text.find(says), std::string::npos) << files.error().text;
    }
  }
}

// Users and peers would refuse these later, each for the reason that is said here.
TEST_F(CertificateFiles, OnesThatOthersWouldRefuseAreRefused) {
  const auto changed = [](auto change) {
    CertificateSpec made = spec();
    change(made);
    return made;
  };
  const struct {
    CertificateSpec spec;
    const char* says;
  } cases[] = {
      {changed([](CertificateSpec& made) { made.hosts.clear(); }),
       "has no DNS or IP subject alternative name"},
      {changed([](CertificateSpec& made) { made.key_usage = "keyCertSign"; }), "digitalSignature"},
      {changed([](CertificateSpec& made) { made.usage = support::Usage::client; }), "serverAuth"},
      {changed([](CertificateSpec& made) { made.key = support::KeyKind::rsa1024; }), "too weak"},
      {changed([](CertificateSpec& made) { made.key = support::KeyKind::secp256k1; }),
       "unsupported key type"},
      {changed([](CertificateSpec& made) { made.begin = hours(1); }), "not valid before"},
  };
  for (const auto& each : cases) {
    write(authority.issue(each.spec), authority.certificate());
    for (const CertificateUse use : {CertificateUse::client_port, CertificateUse::peer}) {
      const auto files = load(use);
      ASSERT_FALSE(files) << each.says;
      EXPECT_NE(files.error().text.find(each.says), std::string::npos) << files.error().text;
      EXPECT_NE(files.error().text.find("tls.crt"), std::string::npos) << files.error().text;
    }
  }
}

TEST_F(CertificateFiles, EveryKindOfKeyThatTlsTakesIsGood) {
  using support::KeyKind;
  for (const KeyKind kind : {KeyKind::p384, KeyKind::ed25519, KeyKind::rsa2048}) {
    CertificateSpec made = spec();
    made.key = kind;
    write(authority.issue(made), authority.certificate());
    for (const CertificateUse use : {CertificateUse::client_port, CertificateUse::peer}) {
      const auto files = load(use);
      EXPECT_TRUE(files) << files.error().text;
    }
  }
}

// Whatever the files look like, users of the certificates see them as OpenSSL writes them; the
// checksums are of the files, as whoever wrote them knows nothing else.
TEST_F(CertificateFiles, AreHandedOnInOneForm) {
  const Issued issued = authority.issue(spec());
  const std::string marked = "\xef\xbb\xbf" + issued.certificate;
  const std::string bundle = "My CA\r\n" + authority.certificate();
  write({marked, issued.certificate + issued.key}, bundle);
  const auto files = load();
  ASSERT_TRUE(files) << files.error().text;
  const auto current = (*files)->current();
  EXPECT_EQ(current->chain, issued.certificate);
  EXPECT_EQ(current->key, issued.key);
  EXPECT_EQ(current->ca, authority.certificate());
  EXPECT_EQ(current->chain_file, checksum64(marked));
  EXPECT_EQ(current->ca_file, checksum64(bundle));
}

// The key says which certificate is the own one. An old root at the end is nobody's concern, and
// neither is the own certificate's predecessor.
TEST_F(CertificateFiles, OfAFileWithSeveralTheNeededOnesAreUsed) {
  const auto below = authority.subordinate("below");
  const Issued issued = below->issue(spec());
  const CertificateAuthority old("old", hours(-1));
  write({old.certificate() + below->certificate() + foreign.certificate() + issued.certificate,
         issued.key},
        authority.certificate());
  for (const CertificateUse use : {CertificateUse::client_port, CertificateUse::peer}) {
    const auto files = load(use);
    ASSERT_TRUE(files) << files.error().text;
    EXPECT_EQ((*files)->current()->chain, issued.certificate + below->certificate());
  }
}

TEST_F(CertificateFiles, AnExpiredIssuerOfTheOwnCertificateIsRefused) {
  const auto below = authority.subordinate("below", hours(-1));
  const Issued issued = below->issue(spec());
  write({issued.certificate + below->certificate(), issued.key}, authority.certificate());
  const auto files = load(CertificateUse::client_port);
  ASSERT_FALSE(files);
  EXPECT_NE(files.error().text.find("issuing CA certificate expired at"), std::string::npos)
      << files.error().text;
}

TEST_F(CertificateFiles, MissingAndUnreadableFilesAreRefusedByName) {
  std::filesystem::remove(paths().key);
  EXPECT_EQ(load().error().code, Code::not_found);
  EXPECT_NE(load().error().text.find("tls.key: no such file"), std::string::npos);
  std::filesystem::create_directory(paths().key);
  EXPECT_EQ(load().error().code, Code::invalid_argument);
  EXPECT_NE(load().error().text.find("it is a directory"), std::string::npos);
}

TEST_F(CertificateFiles, ServerOfClientsNeedsNoBundleAndMayHaveAnotherIssuer) {
  CertificateSpec only_server = spec();
  only_server.usage = support::Usage::server;
  write(foreign.issue(only_server), authority.certificate());
  EXPECT_TRUE(load(CertificateUse::client_port));
  CertificatePaths without = paths();
  without.ca.clear();
  const auto files = FileCertificates::load({without, CertificateUse::client_port, hours(1)},
                                            {clock, log, telemetry});
  ASSERT_TRUE(files) << files.error().text;
  EXPECT_EQ((*files)->current()->ca, "");
}

TEST_F(CertificateFiles, ChainThroughASubordinateIsGood) {
  const auto below = authority.subordinate("below");
  const Issued issued = below->issue(spec());
  write({issued.certificate + below->certificate(), issued.key}, authority.certificate());
  EXPECT_TRUE(load());
  write(issued, authority.certificate());
  EXPECT_FALSE(load());
}

TEST_F(CertificateFiles, ExpiredAuthorityBesideAGoodOneDoesNoHarm) {
  write(authority.issue(spec()),
        CertificateAuthority("old", hours(-1)).certificate() + authority.certificate());
  EXPECT_TRUE(load());
}

TEST_F(CertificateFiles, RenewedOnesBecomeCurrentAndAreTold) {
  const auto files = load();
  ASSERT_TRUE(files);
  int told = 0;
  (*files)->set_listener([&] {
    ++told;
    EXPECT_NE((*files)->current(), nullptr);
  });
  const auto before = (*files)->current();
  poll_twice(**files);
  EXPECT_EQ((*files)->current(), before);
  const Issued next = authority.issue(spec());
  write(next, authority.certificate());
  poll_twice(**files);
  EXPECT_EQ((*files)->current()->chain, next.certificate);
  EXPECT_EQ(told, 1);
  EXPECT_EQ(log.count("certificates renewed use=peer"), 1U);
  (*files)->set_listener({});
  write(authority.issue(spec()), authority.certificate());
  poll_twice(**files);
  EXPECT_EQ(told, 1);
}

TEST_F(CertificateFiles, BadRenewalKeepsTheOldAndIsToldOnce) {
  const auto files = load();
  ASSERT_TRUE(files);
  const auto before = (*files)->current();
  write(authority.issue(spec(hours(-9), hours(-1))), authority.certificate());
  for (int i = 0; i < 5; ++i) (*files)->poll();
  EXPECT_EQ((*files)->current(), before);
  EXPECT_EQ(log.count("the old certificate, CAs and revocation lists stay in use"), 1U);
  EXPECT_EQ(log.count("expired at"), 1U);
  EXPECT_EQ(failures(), 1);
  std::filesystem::remove(paths().cert);
  for (int i = 0; i < 5; ++i) (*files)->poll();
  EXPECT_EQ((*files)->current(), before);
  EXPECT_EQ(log.count("no such file"), 1U);
  EXPECT_EQ(failures(), 2);
  EXPECT_EQ(telemetry.value("aspen_certificate_reload_failing use=peer"), 1);
  const Issued good = authority.issue(spec());
  write(good, authority.certificate());
  poll_twice(**files);
  EXPECT_EQ(telemetry.value("aspen_certificate_reload_failing use=peer"), 0);
  EXPECT_EQ((*files)->current()->chain, good.certificate);
}

TEST_F(CertificateFiles, ARenewalThatIsNotValidYetIsTakenWhenItIs) {
  const auto files = load();
  ASSERT_TRUE(files);
  const Issued next = authority.issue(spec(hours(2)));
  write(next, authority.certificate());
  for (int i = 0; i < 3; ++i) poll_twice(**files);
  EXPECT_NE((*files)->current()->chain, next.certificate);
  EXPECT_EQ(log.count("not valid before"), 1U);
  clock.wall_ahead = hours(3);
  (*files)->poll();
  EXPECT_EQ((*files)->current()->chain, next.certificate);
  EXPECT_EQ(failures(), 1);
}

// Others look for "n1" in the certificate.
TEST_F(CertificateFiles, ARenewalThatNoLongerNamesThisNodeIsRefused) {
  const auto load_named = [this](const std::string& name) {
    return FileCertificates::load({paths(), CertificateUse::peer, hours(1), {"10.0.0.1", name}},
                                  {clock, log, telemetry});
  };
  const auto files = load_named("n1");
  ASSERT_TRUE(files);
  EXPECT_EQ(log.count("no SAN matches this node's name"), 0U);
  const auto before = (*files)->current();
  CertificateSpec elsewhere = spec();
  elsewhere.hosts = {"n2"};
  write(authority.issue(elsewhere), authority.certificate());
  poll_twice(**files);
  EXPECT_EQ((*files)->current(), before);
  EXPECT_EQ(log.count("no SAN matches 10.0.0.1 or n1"), 1U);
  EXPECT_TRUE(load_named("n1"));
  EXPECT_EQ(log.count("no SAN matches this node's name"), 1U);
}

// A certificate and its key are two files: between the two writes nothing fits, and nobody is told.
TEST_F(CertificateFiles, FilesThatAreBeingWrittenAreLeftAlone) {
  const auto files = load();
  ASSERT_TRUE(files);
  const auto before = (*files)->current();
  const Issued next = authority.issue(spec());
  replace_file(paths().cert, next.certificate);
  (*files)->poll();
  EXPECT_EQ((*files)->current(), before);
  replace_file(paths().key, next.key);
  (*files)->poll();
  EXPECT_EQ((*files)->current(), before);
  (*files)->poll();
  EXPECT_EQ((*files)->current()->chain, next.certificate);
  EXPECT_EQ(failures(), 0);
}

// A certificate of a new CA waits for the bundle that holds it.
TEST_F(CertificateFiles, CertificateAheadOfItsBundleWaits) {
  const auto files = load();
  ASSERT_TRUE(files);
  const Issued next = foreign.issue(spec());
  write(next, authority.certificate());
  poll_twice(**files);
  EXPECT_NE((*files)->current()->chain, next.certificate);
  replace_file(paths().ca, authority.certificate() + foreign.certificate());
  poll_twice(**files);
  EXPECT_EQ((*files)->current()->chain, next.certificate);
}

// As the kubelet does: the files are links through ..data, and that link is exchanged.
TEST_F(CertificateFiles, SwapOfALinkIsARenewal) {
  namespace fs = std::filesystem;
  const auto make_version = [&](const std::string& name, const Issued& issued) {
    fs::create_directory(folder + "/" + name);
    replace_file(folder + "/" + name + "/tls.crt", issued.certificate);
    replace_file(folder + "/" + name + "/tls.key", issued.key);
    replace_file(folder + "/" + name + "/ca.crt", authority.certificate());
    fs::create_symlink(name, folder + "/..data_tmp");
    fs::rename(folder + "/..data_tmp", folder + "/..data");
  };
  make_version("..v1", authority.issue(spec()));
  for (const char* file : {"tls.crt", "tls.key", "ca.crt"}) {
    fs::remove(folder + "/" + file);
    fs::create_symlink(std::string("..data/") + file, folder + "/" + file);
  }
  const auto files = load();
  ASSERT_TRUE(files) << files.error().text;
  const Issued next = authority.issue(spec());
  make_version("..v2", next);
  poll_twice(**files);
  EXPECT_EQ((*files)->current()->chain, next.certificate);
}

TEST_F(CertificateFiles, CertificateThatExpiresSoonIsToldOnce) {
  const auto files = load();
  ASSERT_TRUE(files);
  poll_twice(**files);
  EXPECT_EQ(log.count("expires soon"), 0U);
  clock.wall_ahead = hours(80);
  poll_twice(**files);
  EXPECT_EQ(log.count("expires soon"), 1U);
}

TEST_F(CertificateFiles, AreReadAgainByAThread) {
  const auto files = load(CertificateUse::peer, std::chrono::milliseconds(5));
  ASSERT_TRUE(files);
  std::atomic<bool> told{false};
  (*files)->set_listener([&told] {
    told = true;
    told.notify_one();
  });
  write(authority.issue(spec()), authority.certificate());
  told.wait(false);
  EXPECT_EQ(log.count("certificates renewed"), 1U);
  (*files)->set_listener({});
}

}  // namespace
}  // namespace aspen::net::tls
