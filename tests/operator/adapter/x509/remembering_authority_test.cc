#include "operator/adapter/x509/remembering_authority.h"

#include <gtest/gtest.h>

#include "operator/adapter/x509/x509_authority.h"

namespace aspen::adapter::x509 {
namespace {

// In seconds.
constexpr std::int64_t begin = 1'800'000'000;
constexpr std::int64_t life = 864'000;

// The real one; what it is asked to compute is counted.
class Counted final : public CertificateAuthority {
 public:
  Result<KeyPair> make_authority(const std::string& name, std::int64_t not_before,
                                 std::int64_t not_after) override {
    return real_.make_authority(name, not_before, not_after);
  }
  std::string revoke(const RevokedSerials& revoked, std::int64_t at) override {
    return real_.revoke(revoked, at);
  }
  Result<KeyPair> issue(const KeyPair& authority, const CertificateRequest& request) override {
    return real_.issue(authority, request);
  }
  const char* unfit(const KeyPair& authority, const std::string& bundle, std::int64_t at) override {
    ++asked;
    return real_.unfit(authority, bundle, at);
  }
  Result<CertificateFacts> inspect(const std::string& pem) override {
    ++asked;
    return real_.inspect(pem);
  }
  bool fits(const std::string& pem, const std::string& key,
            const std::string& authorities) override {
    ++asked;
    return real_.fits(pem, key, authorities);
  }
  Result<AdoptedAuthority> adopt(const KeyPair& issued, const std::string& above,
                                 const CertificateRequest& leaf, std::int64_t at) override {
    return real_.adopt(issued, above, leaf, at);
  }
  std::string shown_with(const std::string& authority) override {
    return real_.shown_with(authority);
  }
  int asked = 0;

 private:
  X509Authority real_;
};

class RememberingAuthorityTest : public testing::Test {
 protected:
  KeyPair leaf_of(const KeyPair& authority) {
    CertificateRequest request;
    request.common_name = "leaf";
    request.not_before = begin;
    request.not_after = begin + life / 10;
    return authority_.issue(authority, request).value();
  }
  Counted counted_;
  RememberingAuthority authority_{counted_};
  KeyPair ca_ = authority_.make_authority("ca", begin, begin + life).value();
};

TEST_F(RememberingAuthorityTest, WhatWasAnsweredIsNotComputedAgain) {
  const KeyPair leaf = leaf_of(ca_);
  int first = 0;
  for (int pass = 0; pass < 3; ++pass) {
    EXPECT_EQ(authority_.unfit(ca_, ca_.certificate, begin + pass), nullptr);
    EXPECT_TRUE(authority_.fits(leaf.certificate, leaf.key, ca_.certificate));
    EXPECT_FALSE(authority_.fits(leaf.certificate, ca_.key, ca_.certificate));
    EXPECT_EQ(authority_.inspect(leaf.certificate)->common_name, "leaf");
    if (pass == 0) first = counted_.asked;
  }
  EXPECT_EQ(counted_.asked, first);
}

TEST_F(RememberingAuthorityTest, AnAuthorityThatWasFitExpires) {
  EXPECT_EQ(authority_.unfit(ca_, ca_.certificate, begin), nullptr);
  EXPECT_EQ(authority_.unfit(ca_, ca_.certificate, begin + life - 1), nullptr);
  EXPECT_NE(authority_.unfit(ca_, ca_.certificate, begin + life), nullptr);
}

TEST_F(RememberingAuthorityTest, OtherTextIsAnotherQuestion) {
  const KeyPair other = authority_.make_authority("other", begin, begin + life / 10).value();
  const KeyPair leaf = leaf_of(ca_);
  EXPECT_TRUE(authority_.fits(leaf.certificate, leaf.key, ca_.certificate));
  EXPECT_FALSE(authority_.fits(leaf.certificate, leaf.key, other.certificate));
  EXPECT_EQ(authority_.unfit(ca_, ca_.certificate, begin), nullptr);
  EXPECT_NE(authority_.unfit(ca_, other.certificate, begin), nullptr);
  EXPECT_FALSE(authority_.inspect("no certificate"));
}

}  // namespace
}  // namespace aspen::adapter::x509
