// The keys that sign and verify login tokens. A key is derived from two parts. The policy's token
// key is replicated, so backups contain it; it is new for each cluster and each `auth enable`. The
// token secret is in no log, state or backup: members tell each other their secrets.
//
// Each member starts with a secret of its own. All keep the oldest secrets that they have heard of,
// and sign with the very oldest. So members agree without a vote, and a new one changes nothing.
//
// Owner: the assembly. Thread: any. Bound: secrets_max.
#pragma once

#include <cstddef>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "node/api/pipeline/token.h"
#include "node/base/error.h"
#include "node/base/time.h"
#include "node/port/entropy.h"

namespace aspen::pipeline {

class TokenKeys {
 public:
  static constexpr std::size_t secrets_max = 16;

  void add_new_secret(WallTime now, Entropy& entropy);
  // For the data directory and for other members.
  [[nodiscard]] std::string encode() const;
  // Whether that changed the secrets. Possible errors: corrupt, unsupported (a newer format).
  [[nodiscard]] Result<bool> merge(std::string_view encoded);

  // A member of 0.5.0 knows only the policy's key. While one is connected, that key signs tokens.
  void set_policy_key_signs(bool signs);
  [[nodiscard]] bool policy_key_signs() const;

  // Precondition: it has a secret.
  [[nodiscard]] std::string signing_key(std::string_view policy_key) const;
  // Whether a key that was derived from a secret signed the token.
  [[nodiscard]] bool verifies(const ParsedToken& token, std::string_view policy_key) const;

 private:
  mutable std::mutex mutex_;
  std::set<std::string> secrets_;  // each begins with its time of creation, so the oldest is first
  bool policy_key_signs_ = false;
};

}  // namespace aspen::pipeline
