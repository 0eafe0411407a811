#include "node/net/tls/client_certificates.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/support/certificates.h"
#include "tests/support/temporary_folder.h"

namespace aspen::net::tls {
namespace {

using std::chrono::hours;
using support::CertificateAuthority;
using support::CertificateSpec;
using support::Issued;

class ClientFiles : public testing::Test {
 protected:
  [[nodiscard]] std::string path(const std::string& name) const {
    return folder.path() + "/" + name;
  }
  std::string file(const std::string& name, const std::string& text) const {
    support::replace_file(path(name), text);
    return path(name);
  }
  static Checked<ClientCertificates> load(const ClientPaths& paths) {
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    return load_client_certificates(paths, WallTime{Duration(since_epoch).count()});
  }

  const support::TemporaryFolder folder;
  CertificateAuthority authority{"authority"};
  const Issued own = authority.issue(CertificateSpec());
};

TEST_F(ClientFiles, AreReadInAnyFormAndHandedOnInOne) {
  const std::string all = file("all.pem", "\xef\xbb\xbf" + own.key + own.certificate);
  const auto loaded = load({file("ca.crt", "my CA\r\n" + authority.certificate()), all, ""});
  ASSERT_TRUE(loaded) << loaded.error().text;
  EXPECT_EQ(loaded->ca, authority.certificate());
  EXPECT_EQ(loaded->cert, own.certificate);
  EXPECT_EQ(loaded->key, own.key);
  EXPECT_TRUE(loaded->doubts.empty());
  EXPECT_TRUE(load({"", "", ""})->ca.empty());
}

TEST_F(ClientFiles, FaultsNameTheFlagAndTheFile) {
  const std::string cert = file("me.crt", own.certificate);
  const std::string key = file("me.key", own.key);
  const std::string other = file("other.key", authority.issue(CertificateSpec()).key);
  const std::string old = file("old.crt", CertificateAuthority("old", hours(-1)).certificate());
  const struct {
    ClientPaths paths;
    std::string says;
  } cases[] = {
      {{path("none"), "", ""}, "--cacert " + path("none") + ": no such file"},
      {{folder.path(), "", ""}, "it is a directory"},
      {{key, "", ""}, "--cacert " + key + ": no certificate found, only 'PRIVATE KEY'"},
      {{old, "", ""}, "--cacert " + old + ": all CA certificates in the file have expired"},
      {{"", cert, ""}, "--key " + cert + ": no private key found"},
      {{"", cert, other}, "does not match the certificate"},
      {{"", "", key}, "--key " + key + ": a private key requires its certificate"},
  };
  for (const auto& each : cases) {
    const auto loaded = load(each.paths);
    ASSERT_FALSE(loaded) << each.says;
    EXPECT_NE(loaded.error().text.find(each.says), std::string::npos) << loaded.error().text;
  }
}

// Servers that ask for no certificate take these clients, too.
TEST_F(ClientFiles, WhatAServerMayRefuseIsADoubt) {
  CertificateSpec spec;
  spec.usage = support::Usage::server;
  spec.begin = hours(-9);
  spec.end = hours(-1);
  const Issued doubtful = authority.issue(spec);
  const auto loaded =
      load({"", file("me.crt", doubtful.certificate), file("me.key", doubtful.key)});
  ASSERT_TRUE(loaded) << loaded.error().text;
  ASSERT_EQ(loaded->doubts.size(), 2U);
  EXPECT_NE(loaded->doubts[0].find("me.crt: the certificate expired at"), std::string::npos);
  EXPECT_NE(loaded->doubts[1].find("clientAuth"), std::string::npos);
}

}  // namespace
}  // namespace aspen::net::tls
