#include "operator/plan/certificate_index.h"

#include <gtest/gtest.h>

namespace aspen::plan {
namespace {

class CertificateIndexTest : public testing::Test {
 protected:
  static constexpr std::int64_t start = 1'800'000'000;
  static constexpr std::int64_t day = 86'400;

  static api::Client client(const std::string& space, const std::string& uid) {
    api::Client made;
    made.name = "shop";
    made.space = space;
    made.uid = uid;
    return made;
  }
  void issue(const api::Client& holder, const std::string& serial, std::int64_t days = 90) {
    index_.grant(holder, {serial, "ca", start + days * day});
  }
  // As the next operator reads them.
  std::string revoked(const std::vector<api::Client>& allowed, std::int64_t days = 0) {
    const auto known = [this](const std::string& space) { return space != unlisted_; };
    forgotten_ = index_.update(allowed, known, start + days * day);
    CertificateIndex read;
    read.merge(index_.to_text());
    EXPECT_EQ(read.to_text(), index_.to_text());
    std::string serials;
    for (const auto& [issuer, list] : read.revoked()) {
      for (const std::string& serial : list) serials += serial;
    }
    return serials;
  }

  CertificateIndex index_;
  std::string unlisted_;
  std::size_t forgotten_ = 0;
  const api::Client first_ = client("blue", "1");
  const api::Client second_ = client("blue", "2");
};

TEST_F(CertificateIndexTest, EveryCertificateOfAClientEndsWithItAndNotWithItsName) {
  issue(first_, "A", 30);
  issue(first_, "B");
  EXPECT_EQ(revoked({first_}), "");
  issue(second_, "C");
  EXPECT_EQ(revoked({second_}), "AB");
  EXPECT_EQ(revoked({second_}, 30), "AB") << "a member's clock may be behind";
  EXPECT_EQ(revoked({second_}, 32), "B");
  issue(second_, "B");
  EXPECT_EQ(revoked({second_}), "") << "it has adopted the Secret";
}

TEST_F(CertificateIndexTest, AnUnlistedNamespaceChangesNothingAndOnlyAGrantEndsARevocation) {
  issue(first_, "A");
  issue(second_, "B");
  EXPECT_EQ(revoked({second_}), "A");
  unlisted_ = "blue";
  EXPECT_EQ(revoked({}), "A");
  unlisted_.clear();
  index_.record(first_, {"A", "ca", start + day});
  EXPECT_EQ(revoked({first_, second_}), "A");
  issue(first_, "A");
  EXPECT_EQ(revoked({first_, second_}), "");
}

TEST_F(CertificateIndexTest, AFullListForgetsWhatExpiresFirstAndFitsASecret) {
  issue(first_, "A", 1);
  for (std::size_t i = 0; i < revoked_max; ++i) {
    const std::string number = std::to_string(1'000'000 + i);
    issue(client("a-namespace-with-a-long-name", std::string(29, 'u') + number),
          std::string(25, 'F') + number);
  }
  EXPECT_EQ(revoked({}).find('A'), std::string::npos);
  EXPECT_EQ(forgotten_, 1U);
  EXPECT_LT(index_.to_text().size(), 512U * 1024);
}

TEST_F(CertificateIndexTest, ADamagedTextRemovesNothing) {
  issue(first_, "A");
  for (const char* text : {"", "{", "[1]", "7", R"({"valid": 7})", R"({"valid": {"ca": [null]}})",
                           R"({"valid": {"ca": {"blue/2": {"A": "soon"}}}})"}) {
    index_.merge(text);
    EXPECT_EQ(revoked({second_}), "A") << text;
  }
}

}  // namespace
}  // namespace aspen::plan
