// What the operator issues is accepted by those who check it: the nodes' own code and openssl.
#include "operator/adapter/x509/x509_authority.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/net/tls/certificate_check.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/tls_context.h"
#include "node/net/tls/tls_stream.h"
#include "operator/plan/certificate_index.h"
#include "tests/support/temporary_folder.h"

namespace aspen::adapter::x509 {
namespace {

using net::tls::CertificateUse;

constexpr std::int64_t now = 1'790'000'000;
constexpr std::int64_t day = 86'400;
constexpr std::int64_t ns = 1'000'000'000;

class Authority : public testing::Test {
 protected:
  Authority() { ca = *x509.make_authority("c-ca", now - 60, now + 3650 * day); }

  static CertificateRequest node() {
    return {.common_name = "c-peer",
            .dns_names = {"*.c-peer.default.svc", "c-client.default.svc", "localhost"},
            .ip_addresses = {"127.0.0.1", "0:0:0:0:0:0:0:1"},
            .usage = CertificateUsage::server_and_client,
            .not_before = now - 60,
            .not_after = now + 90 * day};
  }
  static CertificateRequest client() {
    CertificateRequest request;
    request.common_name = "aspen-operator";
    request.not_before = now - 60;
    request.not_after = now + 90 * day;
    return request;
  }
  // What a node says of it when it starts.
  static net::tls::Checked<net::tls::AcceptedCertificates> check(const KeyPair& pair,
                                                                 const std::string& ca_bundle,
                                                                 CertificateUse use,
                                                                 std::int64_t at = now) {
    const Certificates certificates{pair.certificate, pair.key, ca_bundle};
    return net::tls::check(certificates, {"tls.crt", "tls.key", "ca.crt"}, use, WallTime{at * ns});
  }

  X509Authority x509;
  KeyPair ca;
};

TEST_F(Authority, RevokesItsOwnCertificatesAndThoseOfAFormerCa) {
  const KeyPair former = x509.make_authority("former", now - 60, now + day).value();
  const std::string valid = x509.issue(ca, client())->certificate;
  const std::string own = x509.issue(ca, client())->certificate;
  const std::string old = x509.issue(former, client())->certificate;
  RevokedSerials revoked{{"not a name", {"01"}}};
  for (const std::string& pem : {own, old})
    revoked[x509.inspect(pem)->issuer] = {"", "xyz", x509.inspect(pem)->serial};
  const auto lists = net::tls::parse_crls(x509.revoke(revoked, now));
  const auto is_listed = [&lists](const std::string& pem) {
    const net::tls::Chain chain = net::tls::parse_chain(pem);
    return std::ranges::any_of(lists, [&chain](const net::tls::CrlPtr& list) {
      return ::X509_CRL_get0_by_cert(list.get(), nullptr, chain.front().get()) == 1;
    });
  };
  EXPECT_TRUE(is_listed(own) && is_listed(old));
  EXPECT_FALSE(is_listed(valid));
  EXPECT_EQ(net::tls::parse_crls(x509.revoke({}, now)).size(), 1U);
  EXPECT_EQ(net::tls::parse_crls(x509.revoke({{"not a name", {"01"}}}, now)).size(), 1U);
}

TEST_F(Authority, TheLongestRevocationListFitsTheLimitOfANode) {
  const CertificateFacts leaf = x509.inspect(x509.issue(ca, client())->certificate).value();
  const RevokedSerials revoked{{leaf.issuer, std::vector(plan::revoked_max, leaf.serial)}};
  EXPECT_LT(x509.revoke(revoked, now).size(), limits::certificate_file_bytes_max);
}

TEST_F(Authority, IssuesWhatWasAskedFor) {
  const auto issued = x509.issue(ca, node());
  ASSERT_TRUE(issued.has_value());
  const auto facts = x509.inspect(issued->certificate);
  ASSERT_TRUE(facts.has_value());
  EXPECT_EQ(facts->common_name, "c-peer");
  EXPECT_EQ(facts->dns_names, node().dns_names);
  EXPECT_EQ(facts->ip_addresses, (std::vector<std::string>{"127.0.0.1", "::1"}));
  EXPECT_EQ(facts->usage, CertificateUsage::server_and_client);
  EXPECT_EQ(facts->not_before, node().not_before);
  EXPECT_EQ(facts->not_after, node().not_after);
  EXPECT_EQ(x509.inspect(x509.issue(ca, client())->certificate)->usage, CertificateUsage::client);
}

TEST_F(Authority, NodesAcceptItsCertificatesOnBothPortsUntilTheyEnd) {
  const KeyPair pair = *x509.issue(ca, node());
  for (const CertificateUse use : {CertificateUse::client_port, CertificateUse::peer}) {
    const auto checked = check(pair, ca.certificate, use);
    ASSERT_TRUE(checked.has_value()) << checked.error().text;
    EXPECT_EQ(checked->expiry.at.ns, node().not_after * ns);
  }
  EXPECT_FALSE(check(pair, ca.certificate, CertificateUse::peer, now + 91 * day).has_value());
  EXPECT_FALSE(check(pair, ca.certificate, CertificateUse::peer, now - day).has_value());
  const KeyPair other = *x509.make_authority("c-ca", now - 60, now + 3650 * day);
  EXPECT_FALSE(check(pair, other.certificate, CertificateUse::peer).has_value());
  EXPECT_TRUE(
      net::tls::make_link_context({pair.certificate, pair.key, ca.certificate}).has_value());
  // A client's own is no server's.
  EXPECT_FALSE(check(*x509.issue(ca, client()), ca.certificate, CertificateUse::peer).has_value());
}

TEST_F(Authority, AWildcardNamesEachPodAndNothingElse) {
  const KeyPair pair = *x509.issue(ca, node());
  const net::tls::CertifiedIdentity shown(
      std::move(net::tls::parse_chain(pair.certificate).front()), std::string(32, 'b'));
  EXPECT_TRUE(shown.names("c-0.c-peer.default.svc"));
  EXPECT_TRUE(shown.names("c-12.c-peer.default.svc"));
  EXPECT_TRUE(shown.names("::1"));
  EXPECT_FALSE(shown.names("c-peer.default.svc"));
  EXPECT_FALSE(shown.names("a.c-0.c-peer.default.svc"));
  EXPECT_FALSE(shown.names("c-0.d-peer.default.svc"));
}

// Method: the program itself, as server, client and with a host name.
TEST_F(Authority, OpensslAgrees) {
  const support::TemporaryFolder folder;
  const auto write = [&folder](const char* name, const std::string& text) {
    std::ofstream(folder.path() + "/" + name) << text;
  };
  write("ca.crt", ca.certificate);
  write("tls.crt", x509.issue(ca, node())->certificate);
  const auto verifies = [&folder](const std::string& words) {
    const std::string command = "cd " + folder.path() + " && openssl verify -x509_strict -attime " +
                                std::to_string(now) + " -CAfile ca.crt " + words +
                                " tls.crt > out 2>&1";
    return std::system(command.c_str()) == 0;
  };
  EXPECT_TRUE(verifies("-purpose sslserver -verify_hostname c-1.c-peer.default.svc"));
  EXPECT_TRUE(verifies("-purpose sslclient"));
  EXPECT_FALSE(verifies("-verify_hostname c-1.d-peer.default.svc"));
  write("ca.crt", x509.make_authority("c-ca", now - 60, now + day)->certificate);
  EXPECT_FALSE(verifies("-purpose sslserver"));
}

TEST_F(Authority, ALeafEndsWithItsAuthority) {
  const KeyPair brief = *x509.make_authority("brief", now - 60, now + day);
  const auto issued = x509.issue(brief, node());
  ASSERT_TRUE(issued.has_value());
  EXPECT_EQ(x509.inspect(issued->certificate)->not_after, now + day);
  CertificateRequest late = node();
  late.not_before = now + 2 * day;
  EXPECT_EQ(x509.issue(brief, late).error().code, Code::invalid_argument);
}

TEST_F(Authority, MalformedRequestsAreRefused) {
  const auto refused = [this](auto change) {
    CertificateRequest request = node();
    change(request);
    const auto issued = x509.issue(ca, request);
    return !issued.has_value() && issued.error().code == Code::invalid_argument;
  };
  for (const char* name : {"", "a b", "a..b", ".a", "a.", "*", "*.b", "a.*.c", "-a.b", "a,DNS:evil",
                           "x\ny", "*.*.b.c"}) {
    EXPECT_TRUE(refused([&](auto& request) { request.dns_names = {name}; })) << name;
  }
  EXPECT_TRUE(refused([](auto& request) { request.dns_names = {std::string(64, 'a') + ".b"}; }));
  for (const char* address : {"", "1.2.3", "::g", "localhost"}) {
    EXPECT_TRUE(refused([&](auto& request) { request.ip_addresses = {address}; })) << address;
  }
  EXPECT_TRUE(refused([](auto& request) { request.common_name = ""; }));
  EXPECT_TRUE(refused([](auto& request) { request.common_name = std::string(65, 'a'); }));
  EXPECT_TRUE(refused([](auto& request) { request.common_name = "\xff"; }));
  EXPECT_TRUE(refused([](auto& request) { request.not_after = request.not_before; }));
  EXPECT_FALSE(refused([](auto&) {}));
}

TEST_F(Authority, OnlyACaWithItsOwnKeyIssues) {
  const KeyPair leaf = *x509.issue(ca, node());
  const KeyPair other = *x509.make_authority("other", now - 60, now + day);
  EXPECT_FALSE(x509.issue(leaf, client()).has_value());
  EXPECT_FALSE(x509.issue({ca.certificate, other.key}, client()).has_value());
  EXPECT_FALSE(x509.issue({}, client()).has_value());
}

// Goal: an authority that a company gives: of any usual kind of key, an intermediate one, without
// key identifiers. Method: openssl makes them, the nodes' own check looks at the leaves.
TEST_F(Authority, OnesThatOthersMadeIssueToo) {
  const support::TemporaryFolder folder;
  const auto run = [&folder](const std::string& words) {
    return std::system(("cd " + folder.path() + " && openssl " + words + " 2> errors").c_str()) ==
           0;
  };
  const auto text = [&folder](const char* name) {
    std::ifstream file(folder.path() + "/" + name);
    return std::string(std::istreambuf_iterator<char>(file), {});
  };
  const std::string bare = " -addext subjectKeyIdentifier=none -addext authorityKeyIdentifier=none";
  const std::string root = " -x509 -nodes -days 3650 -subj /CN=root -keyout a.key -out a.crt";
  const std::int64_t today = std::time(nullptr) + 60;
  CertificateRequest leaf = node();
  leaf.not_before = today - 60;
  leaf.not_after = today + 90 * day;
  for (const char* kind : {"ed25519", "ed448", "rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-384"}) {
    for (const std::string& more : {std::string(), bare}) {
      std::string words = "req -newkey ";
      words.append(kind).append(root).append(more);
      ASSERT_TRUE(run(words)) << text("errors");
      const KeyPair theirs{text("a.crt"), text("a.key")};
      ASSERT_STREQ(x509.unfit(theirs, theirs.certificate, today), nullptr) << kind << more;
      const auto pair = x509.issue(theirs, leaf);
      ASSERT_TRUE(pair.has_value()) << kind << more;
      const auto checked = check(*pair, theirs.certificate, CertificateUse::peer, today);
      EXPECT_TRUE(checked.has_value()) << kind << more << checked.error().text;
      EXPECT_TRUE(x509.fits(pair->certificate, pair->key, theirs.certificate)) << kind << more;
    }
  }
  ASSERT_TRUE(run("req -newkey ed25519" + root)) << text("errors");
  const std::string below = " -CA a.crt -CAkey a.key -addext basicConstraints=critical,CA:TRUE";
  ASSERT_TRUE(
      run("req -newkey ed25519 -x509 -nodes -days 99 -subj /CN=b -keyout b.key -out b.crt" + below))
      << text("errors");
  const KeyPair theirs{text("b.crt"), text("b.key")};
  EXPECT_STRNE(x509.unfit(theirs, text("a.crt"), today), nullptr) << "only its root";
  for (const std::string& bundle : {text("b.crt"), text("b.crt") + text("a.crt")}) {
    ASSERT_STREQ(x509.unfit(theirs, bundle, today), nullptr);
    EXPECT_TRUE(check(*x509.issue(theirs, leaf), bundle, CertificateUse::peer, today).has_value());
  }
}

// A company's root and a CA below it, which openssl makes.
class Company : public Authority {
 protected:
  // `limit`: an extension of the root.
  void make(const std::string& limit = {}) {
    const std::string request =
        "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -days 99 -subj /CN=";
    const std::string command = "cd " + folder_.path() + " && (" + request +
                                "root -keyout a.key -out a.crt " + limit + " && " + request +
                                "b -keyout b.key -out b.crt -CA a.crt -CAkey a.key -addext "
                                "basicConstraints=critical,CA:TRUE) 2> errors";
    ASSERT_EQ(std::system(command.c_str()), 0) << text("errors");
    root = {text("a.crt"), text("a.key")};
    issued = {text("b.crt"), text("b.key")};
  }
  // As cert-manager does with rotationPolicy Never.
  void renew() {
    const std::string command =
        "cd " + folder_.path() +
        " && openssl req -x509 -days 400 -subj /CN=b -key b.key -out b.crt "
        "-CA a.crt -CAkey a.key -addext basicConstraints=critical,CA:TRUE 2> errors";
    ASSERT_EQ(std::system(command.c_str()), 0) << text("errors");
    issued.certificate = text("b.crt");
  }
  [[nodiscard]] std::string text(const char* name) const {
    std::ifstream file(folder_.path() + "/" + name);
    return std::string(std::istreambuf_iterator<char>(file), {});
  }
  [[nodiscard]] CertificateRequest leaf() const {
    CertificateRequest request = node();
    request.not_before = today - 60;
    request.not_after = today + day;
    return request;
  }
  std::string refusal() {
    const auto adopted = x509.adopt(issued, root.certificate, leaf(), today);
    return adopted ? "" : adopted.error().what;
  }

  const std::int64_t today = std::time(nullptr) + 60;
  KeyPair root;
  KeyPair issued;

 private:
  support::TemporaryFolder folder_;
};

// Goal: nodes accept the leaves of the CA that the company signed for them, and of nobody else whom
// it signed; whoever trusts its root alone accepts the nodes. Method: the nodes' own check.
TEST_F(Company, SignsACaThatAloneIsTrusted) {
  make();
  const auto adopted = x509.adopt(issued, root.certificate, leaf(), today);
  ASSERT_TRUE(adopted) << adopted.error().what;
  const std::string& own = adopted->pair.certificate;
  EXPECT_EQ(adopted->shown, issued.certificate);
  ASSERT_STREQ(x509.unfit(adopted->pair, own, today), nullptr);
  const std::string both = own + adopted->shown;
  EXPECT_EQ(x509.shown_with(both), adopted->shown);
  EXPECT_EQ(x509.shown_with(own) + x509.shown_with(issued.certificate + root.certificate), "");

  KeyPair pair = *x509.issue({both, adopted->pair.key}, leaf());
  pair.certificate += adopted->shown;
  EXPECT_TRUE(x509.fits(pair.certificate, pair.key, both));
  for (const std::string& trusted : {own, root.certificate}) {
    const auto checked = check(pair, trusted, CertificateUse::peer, today);
    EXPECT_TRUE(checked.has_value()) << checked.error().text;
  }
  const KeyPair colleague = *x509.issue(root, leaf());
  EXPECT_TRUE(check(colleague, root.certificate, CertificateUse::peer, today).has_value());
  EXPECT_FALSE(check(colleague, own, CertificateUse::peer, today).has_value());
}

// Goal: a ca.crt that was read once verifies nodes after the issuer's first signature has ended,
// while no leaf outlives the signature that it is shown with.
TEST_F(Company, RenewsACaWithoutLockingOutClients) {
  make();
  const auto first = x509.adopt(issued, root.certificate, leaf(), today);
  ASSERT_TRUE(first);
  const std::int64_t end = x509.inspect(issued.certificate)->not_after;
  const KeyPair old{first->pair.certificate + first->shown, first->pair.key};
  CertificateRequest request = leaf();
  request.not_after = end + 90 * day;
  EXPECT_EQ(x509.inspect(old.certificate)->not_after, end);
  EXPECT_EQ(x509.inspect(x509.issue(old, request)->certificate)->not_after, end);
  EXPECT_STREQ(x509.unfit(old, first->pair.certificate, end), "its CA has expired");

  renew();
  const auto second = x509.adopt(issued, root.certificate, leaf(), today);
  ASSERT_TRUE(second);
  KeyPair pair = *x509.issue({second->pair.certificate + second->shown, second->pair.key}, request);
  pair.certificate += second->shown;
  const auto checked = check(pair, first->pair.certificate, CertificateUse::peer, end + 30 * day);
  EXPECT_TRUE(checked.has_value()) << checked.error().text;
}

TEST_F(Company, MayBeKnownInPartOrInAnotherFile) {
  make();
  const auto shown = [this](const std::string& certificate, const std::string& above) {
    const auto adopted = x509.adopt({certificate, issued.key}, above, leaf(), today);
    return adopted ? adopted->shown : adopted.error().what;
  };
  EXPECT_EQ(shown(issued.certificate, ""), issued.certificate);
  EXPECT_EQ(shown(issued.certificate + root.certificate, ""), issued.certificate);
  EXPECT_EQ(shown(issued.certificate, issued.certificate), issued.certificate);
  const auto alone = x509.adopt(root, root.certificate, leaf(), today);
  ASSERT_TRUE(alone);
  EXPECT_EQ(alone->shown, root.certificate) << "an issuer that signs nothing but roots";
  EXPECT_NE(alone->pair.certificate, root.certificate);
}

// Goal: what the root forbids to those below it is known before anybody relies on it.
TEST_F(Company, WhoseLimitsNodesWouldBreakIsRefused) {
  make("-addext basicConstraints=critical,CA:TRUE,pathlen:0");
  EXPECT_EQ(refusal(), "path length constraint exceeded");
  make("-addext 'nameConstraints=critical,permitted;DNS:example.com'");
  EXPECT_EQ(refusal(), "permitted subtree violation");
  make();
  EXPECT_EQ(refusal(), "");
  issued = *x509.issue(root, leaf());
  EXPECT_EQ(refusal(), "tls.crt is not a CA certificate, or tls.key is not its key");
  issued = {};
  EXPECT_EQ(refusal(), "tls.crt is not a PEM certificate");
}

TEST_F(Authority, SaysWhyAnAuthorityIsUnfit) {
  const KeyPair other = *x509.make_authority("other", now - 60, now + day);
  const auto why = [this](const KeyPair& pair, const std::string& bundle, std::int64_t at = now) {
    const char* const text = x509.unfit(pair, bundle, at);
    return std::string(text == nullptr ? "" : text);
  };
  EXPECT_EQ(why(ca, ca.certificate), "");
  EXPECT_EQ(why(ca, other.certificate + ca.certificate), "");
  const KeyPair next = *x509.make_authority("c-ca", now - 60, now + day);
  for (const std::string& both :
       {ca.certificate + next.certificate, next.certificate + ca.certificate}) {
    EXPECT_EQ(why(ca, both) + why(next, both), "") << "one that is exchanged has the same name";
  }
  EXPECT_NE(why(ca, other.certificate).find("ca.crt"), std::string::npos);
  EXPECT_NE(why({ca.certificate, other.key}, ca.certificate).find("tls.key"), std::string::npos);
  EXPECT_NE(why({"", ca.key}, ca.certificate).find("PEM"), std::string::npos);
  EXPECT_NE(why(*x509.issue(ca, node()), ca.certificate).find("not a CA"), std::string::npos);
  EXPECT_NE(why(other, other.certificate, now + 2 * day).find("expired"), std::string::npos);
}

TEST_F(Authority, FitsMeansItsKeyAndAnAuthorityOfTheBundle) {
  const KeyPair leaf = *x509.issue(ca, node());
  const KeyPair another = *x509.issue(ca, node());
  // Of the same name: a renewed authority has another key.
  const KeyPair next = *x509.make_authority("c-ca", now - 60, now + day);
  EXPECT_TRUE(x509.fits(leaf.certificate, leaf.key, ca.certificate));
  EXPECT_TRUE(x509.fits(leaf.certificate, leaf.key, next.certificate + ca.certificate));
  EXPECT_FALSE(x509.fits(leaf.certificate, leaf.key, next.certificate));
  EXPECT_FALSE(x509.fits(leaf.certificate, another.key, ca.certificate));
  EXPECT_FALSE(x509.fits(leaf.certificate, leaf.key, leaf.certificate));
  EXPECT_FALSE(x509.fits("", leaf.key, ca.certificate));
  EXPECT_FALSE(x509.fits(leaf.certificate, "", ca.certificate));
  EXPECT_FALSE(x509.fits(leaf.certificate, leaf.key, "nonsense"));
}

TEST_F(Authority, EachCertificateHasASerialNumberAndAKeyOfItsOwn) {
  const KeyPair one = *x509.issue(ca, node());
  const KeyPair two = *x509.issue(ca, node());
  EXPECT_NE(one.certificate, two.certificate);
  EXPECT_NE(one.key, two.key);
}

// Method: any byte of a certificate is another one, or it ends early.
TEST_F(Authority, WhatIsNoCertificateIsCorruptAndHarmsNobody) {
  EXPECT_EQ(x509.inspect("").error().code, Code::corrupt);
  EXPECT_EQ(x509.inspect("-----BEGIN CERTIFICATE-----\n").error().code, Code::corrupt);
  EXPECT_EQ(x509.inspect(std::string(1 << 20, 'x')).error().code, Code::corrupt);
  const std::string pem = x509.issue(ca, node())->certificate;
  for (std::size_t i = 0; i < pem.size(); i += 7) {
    std::string damaged = pem;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    ASPEN_MAYBE(x509.inspect(damaged).has_value());
    ASPEN_MAYBE(x509.inspect(pem.substr(0, i)).has_value());
  }
}

}  // namespace
}  // namespace aspen::adapter::x509
