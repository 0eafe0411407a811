#include "node/backup/age/sealer.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::backup::age {

Sealer::Fresh Sealer::draw(Entropy& entropy) {
  Fresh fresh;
  entropy.fill(std::as_writable_bytes(std::span(fresh.key)));
  fresh.nonce.resize(payload_nonce_bytes);
  entropy.fill(std::as_writable_bytes(std::span(fresh.nonce)));
  return fresh;
}

Sealer::Sealer(const Keys& keys, Entropy& entropy) : Sealer(keys, entropy, draw(entropy)) {}

Sealer::Sealer(const Keys& keys, Entropy& entropy, const Fresh& fresh)
    : key_(fresh.key),
      payload_(fresh.key, fresh.nonce),
      out_(write_header(fresh.key, keys.readers, entropy) + fresh.nonce) {}

std::string Sealer::add(std::string_view text) {
  ASPEN_ASSERT(!over_);
  std::string out = std::exchange(out_, {});
  while (!text.empty()) {
    if (waiting_.size() == piece_bytes) {
      payload_.seal(number_++, Place::inner, waiting_, out);
      waiting_.clear();
    }
    const std::size_t some = std::min(text.size(), piece_bytes - waiting_.size());
    waiting_.append(text.substr(0, some));
    text.remove_prefix(some);
  }
  ASPEN_ASSERT(waiting_.size() <= piece_bytes);
  return out;
}

std::string Sealer::finish() {
  ASPEN_ASSERT(!over_);
  over_ = true;
  std::string out = std::exchange(out_, {});
  payload_.seal(number_, Place::last, waiting_, out);
  return out;
}

std::string seal_whole(const Keys& keys, Entropy& entropy, std::string_view text) {
  Sealer sealer(keys, entropy);
  std::string out = sealer.add(text);
  return out + sealer.finish();
}

}  // namespace aspen::backup::age
