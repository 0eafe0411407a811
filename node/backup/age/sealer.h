// Encrypts a file that comes piece by piece.
//
// Owner: who writes the file. Thread: one. Bounds: a piece of 64 KiB waits.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "node/backup/age/header.h"
#include "node/backup/age/keys.h"
#include "node/backup/age/payload.h"
#include "node/port/entropy.h"

namespace aspen::backup::age {

class Sealer {
 public:
  // For all who can read by `keys`.
  Sealer(const Keys& keys, Entropy& entropy);

  // Gives what the file goes on with, which may be nothing yet.
  [[nodiscard]] std::string add(std::string_view text);
  // The file's end. Nothing is added behind it.
  [[nodiscard]] std::string finish();

  // With it the file can be read again.
  [[nodiscard]] const FileKey& key() const noexcept { return key_; }

 private:
  struct Fresh {
    FileKey key;
    std::string nonce;
  };
  [[nodiscard]] static Fresh draw(Entropy& entropy);
  Sealer(const Keys& keys, Entropy& entropy, const Fresh& fresh);

  const FileKey key_;
  const Payload payload_;
  std::string out_;      // the front, until it was given
  std::string waiting_;  // at most a piece: whether it is the last is not known yet
  std::uint64_t number_ = 0;
  bool over_ = false;
};

[[nodiscard]] std::string seal_whole(const Keys& keys, Entropy& entropy, std::string_view text);

}  // namespace aspen::backup::age
