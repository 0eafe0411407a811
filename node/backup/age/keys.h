// The keys of a backup: a text as `age-keygen` writes it. Lines of AGE-SECRET-KEY-1... open what is
// encrypted, and encrypt as well; lines of age1... are public keys, for which files are encrypted,
// too. Lines that begin with # are comments. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/backup/age/primitives.h"
#include "node/base/error.h"
#include "node/port/entropy.h"

namespace aspen::backup::age {

struct Keys {
  std::vector<Key> secret;
  std::vector<Key> readers;  // public keys: whoever has a secret one of these can read
};

// Possible errors: invalid_argument (detail: the line, from 1 on; 0: there is no key).
[[nodiscard]] Result<Keys> parse_keys(std::string_view text);

// A new secret key, with its public one in a comment.
[[nodiscard]] std::string make_key_file(Entropy& entropy);

}  // namespace aspen::backup::age
