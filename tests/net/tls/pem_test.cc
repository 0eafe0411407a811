#include "node/net/tls/pem.h"

#include <gtest/gtest.h>
#include <openssl/pem.h>

#include <string>
#include <vector>

#include "tests/support/certificates.h"

namespace aspen::net::tls {
namespace {

using support::CertificateAuthority;
using support::CertificateSpec;
using support::Issued;
using support::KeyKind;

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  for (std::size_t at = text.find(from); at != std::string::npos;
       at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

std::string as_utf16(const std::string& text) {
  std::string bytes("\xff\xfe");
  for (const char c : text) bytes.append({c, '\0'});
  return bytes;
}

// What `write` gives to a file of memory.
template <class Write>
std::string written(Write write) {
  const BioPtr bio(::BIO_new(::BIO_s_mem()));
  EXPECT_EQ(write(bio.get()), 1);
  char* text = nullptr;
  const long size_bytes = ::BIO_get_mem_data(bio.get(), &text);
  return std::string(text, static_cast<std::size_t>(size_bytes));
}

class Pem : public testing::Test {
 protected:
  CertificateAuthority authority{"authority"};
  const Issued one = authority.issue(CertificateSpec());
  const Issued two = authority.issue(CertificateSpec());
  const std::string both = one.certificate + two.certificate;
};

TEST_F(Pem, TheCheckOfBlocksNamesTheEncodingOrTheLineEnds) {
  const std::string block = "-----BEGIN X509 CRL-----\nYWJj\n-----END X509 CRL-----\n";
  const auto error_of = [](const std::string& content) -> std::string {
    const Result<void> checked = check_pem_blocks(content);
    return checked ? "" : checked.error().what;
  };
  EXPECT_EQ(error_of(block), "");
  std::string utf32;
  for (const char c : block) utf32.append({'\0', '\0', '\0', c});
  for (const std::string& wide :
       {as_utf16(block), as_utf16(block).substr(2), utf32, std::string("\0\0\xfe\xff", 4) + utf32})
    EXPECT_TRUE(error_of(wide).contains("UTF-16 or UTF-32"));
  EXPECT_TRUE(error_of("# a list\r" + block).contains("CR alone"));
}

TEST_F(Pem, CertificatesAreFoundHoweverTheFileWasSaved) {
  const std::string saved[] = {
      both,
      "\xef\xbb\xbf" + both,
      replaced(both, "\n", "\r\n"),
      both + "\n \n\t\n",
      "\ufeff\ufeff" + both + "\x1a",
      both.substr(0, both.size() - 1),
      "subject=CN = M\xfcller\nissuer=CN = authority\n" + both,
      one.key + both,
      one.certificate + "\xef\xbb\xbf" + two.certificate,
      one.certificate + "\r\n\xef\xbb\xbf" + two.certificate,
      replaced(both, " CERTIFICATE", " TRUSTED CERTIFICATE"),
      replaced(both, " CERTIFICATE", " X509 CERTIFICATE"),
  };
  for (const std::string& content : saved) {
    const PemContent parsed = parse_pem(content);
    EXPECT_EQ(pem_of(parsed.certificates), both) << parsed.no_certificates << "\n" << content;
  }
}

TEST_F(Pem, KeysAreFoundInTheFormsThatOpensslWrites) {
  for (const KeyKind kind : {KeyKind::p256, KeyKind::p384, KeyKind::rsa2048, KeyKind::ed25519}) {
    CertificateSpec spec;
    spec.key = kind;
    const std::string pkcs8 = authority.issue(spec).key;
    const KeyPtr key = parse_key(pkcs8);
    ASSERT_NE(key, nullptr);
    std::vector<std::string> forms{pkcs8, "\xef\xbb\xbf" + replaced(pkcs8, "\n", "\r\n"),
                                   one.certificate + pkcs8};
    forms.push_back(written([&key](BIO* bio) { return ::i2d_PrivateKey_bio(bio, key.get()); }));
    if (kind != KeyKind::ed25519) {
      const std::string traditional = written([&key](BIO* bio) {
        return ::PEM_write_bio_PrivateKey_traditional(bio, key.get(), nullptr, nullptr, 0, nullptr,
                                                      nullptr);
      });
      forms.push_back(traditional);
      forms.push_back(
          "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n"
          "-----END EC PARAMETERS-----\n" +
          traditional);
    }
    for (const std::string& form : forms) {
      const KeyPtr parsed = parse_key(form);
      ASSERT_NE(parsed, nullptr) << parse_pem(form).no_keys << "\n" << form;
      EXPECT_EQ(pem_of(parsed.get()), pkcs8);
    }
  }
}

TEST_F(Pem, ACertificateInDerIsTaken) {
  const Chain chain = parse_chain(one.certificate);
  const std::string der =
      written([&chain](BIO* bio) { return ::i2d_X509_bio(bio, chain[0].get()); });
  EXPECT_EQ(pem_of(parse_chain(der)), one.certificate);
  EXPECT_EQ(pem_of(parse_chain(der + "\r\n")), one.certificate);
  EXPECT_TRUE(parse_pem(der + der).certificates.empty()) << "the second would be dropped";
}

TEST_F(Pem, NoBlockIsSkippedSilently) {
  for (const std::string& content :
       {"  " + both, one.certificate + " " + two.certificate, replaced(both, "\n", " "),
        replaced(both, "-----\n-----", "----------"), both.substr(1),
        one.certificate + two.certificate.substr(40)}) {
    EXPECT_TRUE(parse_pem(content).no_certificates.starts_with("a PEM block")) << content;
  }
}

TEST_F(Pem, NothingButTextStandsBesideABlock) {
  const Chain chain = parse_chain(two.certificate);
  const std::string der =
      written([&chain](BIO* bio) { return ::i2d_X509_bio(bio, chain[0].get()); });
  for (const std::string& other : {der, as_utf16(two.certificate), std::string(99, '\0')}) {
    for (const std::string& content : {one.certificate + other, other + "\n" + one.certificate})
      EXPECT_TRUE(parse_pem(content).no_certificates.ends_with("save it as UTF-8"));
  }
}

TEST_F(Pem, WhatIsThereInsteadIsSaid) {
  const KeyPtr key = parse_key(one.key);
  char password[] = "secret";
  const auto encrypted = [&](auto write) {
    return written([&](BIO* bio) {
      return write(bio, key.get(), ::EVP_aes_128_cbc(), nullptr, 0, nullptr, password);
    });
  };
  const struct {
    std::string content;
    std::string no_certificates;
    std::string no_keys;
  } cases[] = {
      {"", "expected PEM", "expected PEM"},
      {one.key, "only 'PRIVATE KEY'", ""},
      {one.certificate, "", "only 'CERTIFICATE'"},
      {encrypted(&::PEM_write_bio_PKCS8PrivateKey), "ENCRYPTED", "openssl pkey"},
      {encrypted(&::PEM_write_bio_PrivateKey_traditional), "PRIVATE KEY", "is encrypted"},
      {one.certificate.substr(0, 300), "truncated", "truncated"},
      {one.certificate + replaced(two.certificate, "M", "N"), "malformed", "CERTIFICATE"},
      {as_utf16(both), "save it as UTF-8", "save it as UTF-8"},
      {as_utf16(""), "save it as UTF-8", "save it as UTF-8"},
      {replaced(one.certificate, " CERTIFICATE", " CERTIFICATE REQUEST"), "CERTIFICATE REQUEST",
       "CERTIFICATE REQUEST"},
      {std::string("\x30\x82\x01\x01", 4) + "junk", "PKCS #12", "PKCS #12"},
  };
  for (const auto& each : cases) {
    const PemContent parsed = parse_pem(each.content);
    EXPECT_EQ(parsed.certificates.empty(), !parsed.no_certificates.empty()) << each.content;
    EXPECT_EQ(parsed.keys.empty(), !parsed.no_keys.empty()) << each.content;
    EXPECT_NE(parsed.no_certificates.find(each.no_certificates), std::string::npos)
        << parsed.no_certificates;
    EXPECT_NE(parsed.no_keys.find(each.no_keys), std::string::npos) << parsed.no_keys;
  }
}

}  // namespace
}  // namespace aspen::net::tls
