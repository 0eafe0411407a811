// The policy on links, and the check of a chain that QUIC uses. The client port and the files are
// tested on processes, in tests/server/etcd/security_test.py.
#include "node/net/tls/policy.h"

#include <gtest/gtest.h>

#include <string>

#include "node/base/base64.h"
#include "node/base/text.h"
#include "node/net/tls/chain_check.h"
#include "node/net/tls/pem.h"
#include "tests/support/certificates.h"

namespace aspen::net::tls {
namespace {

std::string policy_der(X509* certificate) {
  std::string der(static_cast<std::size_t>(::i2d_X509(certificate, nullptr)), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  ::i2d_X509(certificate, &end);
  return der;
}

// In DER. Any key may sign it.
std::string list_revoking(const std::string& certificate_pem, const std::string& key) {
  const Chain chain = parse_chain(certificate_pem);
  X509* certificate = chain.at(0).get();
  const CrlPtr list(::X509_CRL_new());
  X509_REVOKED* entry = ::X509_REVOKED_new();
  ::X509_REVOKED_set_serialNumber(entry, ::X509_get_serialNumber(certificate));
  ::X509_REVOKED_set_revocationDate(entry, ::X509_getm_notBefore(certificate));
  ::X509_CRL_add0_revoked(list.get(), entry);
  ::X509_CRL_set_issuer_name(list.get(), ::X509_get_issuer_name(certificate));
  ::X509_CRL_set1_lastUpdate(list.get(), ::X509_get0_notBefore(certificate));
  ::X509_CRL_sign(list.get(), parse_key(key).get(), ::EVP_sha256());
  std::string der(static_cast<std::size_t>(::i2d_X509_CRL(list.get(), nullptr)), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  ::i2d_X509_CRL(list.get(), &end);
  return der;
}

std::string armoured(const std::string& label, const std::string& der) {
  const std::string body = encode_base64(der);
  std::string text = "-----BEGIN " + label + "-----\n";
  for (std::size_t at = 0; at < body.size(); at += 64) text.append(body, at, 64).append("\n");
  return text + "-----END " + label + "-----\n";
}

// What `openssl crl -text -noout` prints.
std::string description_of(const std::string& list) {
  const BioPtr bio(::BIO_new(::BIO_s_mem()));
  ::X509_CRL_print(bio.get(), parse_crls(list).at(0).get());
  return text_of(bio.get());
}

class TlsPolicyTest : public testing::Test {
 protected:
  // X509_V_OK, or why `other` is refused.
  [[nodiscard]] std::uint64_t verdict(const TlsPolicy& policy, const std::string& crl = "") const {
    Certificates certificates{own.certificate, own.key, authority.certificate()};
    certificates.policy = policy;
    certificates.crl = crl;
    const std::string leaf = policy_der(parse_chain(other.certificate).at(0).get());
    const std::string issuer = policy_der(parse_chain(below->certificate()).at(0).get());
    const std::string_view shown[] = {leaf, issuer};
    const auto judged =
        ChainCheck::create(certificates).value()->judge(shown, ChainCheck::ShownBy::client);
    return judged ? X509_V_OK : judged.error().detail;
  }

  support::CertificateAuthority authority{"authority"};
  std::unique_ptr<support::CertificateAuthority> below = authority.subordinate("below");
  support::Issued own = authority.issue({"own", {"own"}, {}});
  support::Issued other = below->issue({"other", {"*.example.org"}, {"10.0.0.1"}});
};

TEST_F(TlsPolicyTest, ARevokedCertificateOrIssuerIsRefused) {
  const std::string unrelated = list_revoking(own.certificate, own.key);
  EXPECT_EQ(verdict({}, unrelated), X509_V_OK);
  EXPECT_EQ(verdict({}, unrelated + list_revoking(other.certificate, own.key)),
            X509_V_ERR_CERT_REVOKED);
  EXPECT_EQ(verdict({}, list_revoking(below->certificate(), own.key)), X509_V_ERR_CERT_REVOKED);
  for (std::size_t size = 0; size < unrelated.size(); ++size) {
    EXPECT_TRUE(parse_crls(unrelated.substr(0, size)).empty()) << size;
  }
}

TEST_F(TlsPolicyTest, AFileOfRevocationListsIsReadWholeOrRefused) {
  const std::string list = list_revoking(own.certificate, own.key);
  EXPECT_EQ(parse_crls(list + list + "\r\n").size(), 2U);
  for (const std::string& rest : {"\n" + list, " " + list, std::string("x"), list.substr(1)})
    EXPECT_TRUE(parse_crls(list + rest).empty()) << rest.size();
  EXPECT_EQ(parse_crls(own.certificate + armoured("X509 CRL", list) + armoured("CRL", list)).size(),
            2U);
  EXPECT_TRUE(parse_crls(armoured("X509 CRL", list) + armoured("PKCS7", "other")).empty());
  EXPECT_EQ(parse_crls(armoured("X509 CRL", list) + armoured("CERTIFICATE", list)).size(), 2U);
  EXPECT_TRUE(parse_crls(armoured("X509 CRL", list) + armoured("CERTIFICATE", "other")).empty());
  const std::string block = armoured("X509 CRL", list);
  const std::string body = block.substr(0, block.find("-----END")).substr(block.find('\n') + 1);
  for (const std::string& bare :
       {body, "\xef\xbb\xbf" + encode_base64(list) + "\r\n", body.substr(0, 60) + "\n",
        encode_base64("Issuer: x\n" + block) + "\n", "  ca.crl: " + encode_base64(block) + "\n"}) {
    EXPECT_TRUE(parse_crls(block + bare).empty()) << bare;
    EXPECT_TRUE(parse_crls(bare + block).empty()) << bare;
  }
}

TEST_F(TlsPolicyTest, AFailedDownloadIsNoComment) {
  const std::string list = list_revoking(own.certificate, own.key);
  const std::string block = armoured("X509 CRL", list);
  const std::string described = description_of(list) + block;
  EXPECT_TRUE(parse_crls(block + block.substr(0, 8)).empty());
  for (std::size_t size = 1; size < 600; ++size) {
    const std::string page(size, 'x');
    EXPECT_TRUE(parse_crls(page + block).empty()) << size;
    EXPECT_TRUE(parse_crls(block.substr(0, block.size() - 1) + page).empty()) << size;
  }
  EXPECT_TRUE(parse_crls(block.substr(0, block.size() - 1) + "エラー\n").empty());
  EXPECT_TRUE(parse_crls(block + described.substr(0, 120)).empty());
  for (const char* const page : {"<html>\r\n<h1>404</h1></html>\n", "\xef\xbb\xbf<html/>\n",
                                 "  <html/>\n", "[{\"error\": 1}]\n", "404 page not found\n",
                                 "404: Not Found", "{}", "issuer=CN = own\n", "Certificate:\n"}) {
    for (const std::string& good : {block, described}) {
      EXPECT_TRUE(parse_crls(page + good).empty()) << page;
      EXPECT_TRUE(parse_crls(good + page).empty()) << page;
      EXPECT_TRUE(parse_crls(std::string(good).append(page).append(good)).empty()) << page;
    }
  }
  for (const std::string& comment :
       {std::string("\xef\xbb\xbf# Revoked Certificates of our two CAs\r\n\r\n"),
        "# /etc/pki/CA" + std::string(70, 'x') + ".crl\n"})
    EXPECT_EQ(parse_crls(std::string(comment).append(block).append(comment)).size(), 1U) << comment;
}

TEST_F(TlsPolicyTest, ADescribedListMustBeInTheFile) {
  const std::string first = list_revoking(own.certificate, own.key);
  const std::string second = list_revoking(other.certificate, own.key);
  const std::string described = description_of(first) + armoured("X509 CRL", first);
  EXPECT_EQ(parse_crls(described).size(), 1U);
  EXPECT_EQ(parse_crls(described + description_of(second) + armoured("X509 CRL", second)).size(),
            2U);
  EXPECT_TRUE(parse_crls(described + description_of(second)).empty());
  const std::string text = description_of(second);
  for (std::size_t size = 1; size <= text.size(); ++size) {
    const std::string cut = text.substr(0, size);
    EXPECT_TRUE(parse_crls(cut + described).empty()) << size;
    EXPECT_TRUE(parse_crls(cut + "\n" + armoured("X509 CRL", first)).empty()) << size;
  }
  EXPECT_TRUE(parse_crls(text + "<html/>\n" + armoured("X509 CRL", second)).empty());
  std::string saved = "\xef\xbb\xbf" + own.certificate + described;
  replace_all(saved, "\n", "\r\n");
  EXPECT_EQ(parse_crls(saved).size(), 1U);
  const std::string same_serial = list_revoking(own.certificate, other.key);
  EXPECT_TRUE(parse_crls(described + description_of(same_serial)).empty());
  std::string mismatched = description_of(second) + armoured("X509 CRL", first);
  EXPECT_TRUE(parse_crls(mismatched).empty());
  replace_all(mismatched, "\n", "\r\n");
  EXPECT_TRUE(parse_crls(mismatched).empty());
}

TEST_F(TlsPolicyTest, OnlyTheNamesOfTheCertificateItselfCount) {
  EXPECT_EQ(verdict({.allowed_common_names = {"one", "other"}}), X509_V_OK);
  EXPECT_EQ(verdict({.allowed_common_names = {"below", "Other"}}), X509_V_ERR_CERT_REJECTED);
  EXPECT_EQ(verdict({.allowed_hostnames = {"a.example.org"}}), X509_V_OK);
  EXPECT_EQ(verdict({.allowed_hostnames = {"10.0.0.1"}}), X509_V_OK);
  EXPECT_EQ(verdict({.allowed_hostnames = {"other", "a.b.example.org"}}), X509_V_ERR_CERT_REJECTED);
}

TEST_F(TlsPolicyTest, AnAllowedNameDoesNotReplaceTheAuthority) {
  other = support::CertificateAuthority("foreign").issue({"other", {"other"}, {}});
  EXPECT_NE(verdict({.allowed_common_names = {"other"}}), X509_V_OK);
  EXPECT_EQ(verdict({.unverified = true}), X509_V_OK);
}

TEST(CipherSuites, HaveGosNames) {
  EXPECT_EQ(
      openssl_cipher_list({"TLS_RSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"})
          .value(),
      "ECDHE-RSA-CHACHA20-POLY1305:AES128-SHA");
  EXPECT_EQ(openssl_cipher_list({"TLS_AES_128_GCM_SHA256", "ALL"}).error().detail, 1U);
}

TEST(CipherSuites, OnlyOfTls13TurnTls12Off) {
  const SslContextPtr context(::SSL_CTX_new(::TLS_server_method()));
  TlsPolicy policy{.cipher_list = openssl_cipher_list({"TLS_AES_128_GCM_SHA256"}).value()};
  ASSERT_TRUE(restrict_protocol(context.get(), policy));
  EXPECT_EQ(SSL_CTX_get_min_proto_version(context.get()), TLS1_3_VERSION);
  policy.allows_tls13 = false;
  EXPECT_FALSE(restrict_protocol(context.get(), policy));
}

}  // namespace
}  // namespace aspen::net::tls
