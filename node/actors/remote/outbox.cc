#include "node/actors/remote/outbox.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "node/base/assert.h"

namespace aspen::remote {

namespace {

// Of a cut entry, to say later which one it was: the head, and a request's number.
constexpr std::size_t front_bytes = entry_head_bytes + sizeof(std::uint64_t);

}  // namespace

void Outbox::commit(std::size_t from, Lane& lane) {
  ASPEN_ASSERT(from + entry_head_bytes <= text_.size());
  if (large(from)) {
    lane.behind = begin_large(from);
  } else if (!large_.empty() && lane.behind >= large_.front().number) {
    follow(large_[lane.behind - large_.front().number], from);
  } else {
    close_if_full();
  }
}

void Outbox::commit_alone(std::size_t from) {
  Lane own;
  commit(from, own);
}

void Outbox::commit_last(std::size_t from) {
  Lane last{.behind = last_large_};
  commit(from, last);
}

std::uint64_t Outbox::begin_large(std::size_t from) {
  large_bytes_ += text_.size() - from;
  large_.push_back({++last_large_, text_.substr(from), 0, {}});
  text_.resize(from);
  ASPEN_ASSERT(large_.back().number - large_.front().number == large_.size() - 1);
  return last_large_;
}

void Outbox::follow(Large& large, std::size_t from) {
  large_bytes_ += text_.size() - from;
  large.followers.append(text_, from);
  text_.resize(from);
}

void Outbox::close_text() {
  ASPEN_ASSERT(!text_.empty());
  std::array<char, parcel_head_bytes> head{static_cast<char>(Envelope::parcel)};
  const std::uint64_t number = ++last_number_;
  std::memcpy(&head[1], &life_, sizeof(life_));
  std::memcpy(&head[5], &number, sizeof(number));
  BytesBuilder bytes(head.size() + text_.size());
  bytes.append({head.data(), head.size()});
  bytes.append(text_);
  parcels_.push_back({number, bytes.finish(), std::exchange(text_pieces_bytes_, 0), false});
  parcels_bytes_ += parcels_.back().bytes.size();
  pieces_bytes_ += parcels_.back().pieces_bytes;
  text_.clear();
}

void Outbox::add_pieces() {
  while (!large_.empty() && text_.size() < parcel_bytes &&
         pieces_bytes_ + text_pieces_bytes_ < pieces_window_bytes) {
    Large& large = large_.front();
    const std::size_t size = std::min(piece_bytes, large.whole.size() - large.offset);
    const auto total = static_cast<std::uint32_t>(large.whole.size());
    EntryHead head{static_cast<std::uint32_t>(sizeof(total) + size), EntryKind::piece, 0, 0};
    const auto encoded = encode(head);
    text_.append(encoded.data(), encoded.size());
    std::array<char, sizeof(total)> total_bytes;
    std::memcpy(total_bytes.data(), &total, sizeof(total));
    text_.append(total_bytes.data(), total_bytes.size());
    text_.append(large.whole, large.offset, size);
    text_pieces_bytes_ += size;
    large.offset += size;
    if (large.offset < large.whole.size()) continue;
    cut_.push_back({last_number_ + 1, large.whole.substr(0, front_bytes)});
    large_bytes_ -= large.whole.size() + large.followers.size();
    const std::string followers = std::move(large.followers);
    large_.pop_front();
    release_followers(followers);
  }
}

void Outbox::release_followers(std::string_view followers) {
  while (const std::optional<Entry> entry = take_entry(followers)) {
    text_.append(entry->whole);
    close_if_full();
  }
  ASPEN_ASSERT(followers.empty());
}

std::optional<Bytes> Outbox::next() {
  while (next_ == parcels_.size()) {
    add_pieces();
    if (!text_.empty()) close_text();
    if (next_ == parcels_.size()) return std::nullopt;
  }
  if (flying_bytes_ >= window_bytes) return std::nullopt;
  Parcel& parcel = parcels_[next_++];
  flying_bytes_ += parcel.bytes.size();
  parcel.sent = true;
  last_sent_ = std::max(last_sent_, parcel.number);
  return parcel.bytes;
}

bool Outbox::acknowledge(std::uint64_t number) noexcept {
  if (number > last_sent_) return false;
  while (!parcels_.empty() && parcels_.front().number <= number) {
    const Parcel& parcel = parcels_.front();
    parcels_bytes_ -= parcel.bytes.size();
    pieces_bytes_ -= parcel.pieces_bytes;
    if (next_ > 0) {
      --next_;
      flying_bytes_ -= parcel.bytes.size();
    }
    parcels_.pop_front();
  }
  while (!cut_.empty() && cut_.front().last_parcel <= number) cut_.pop_front();
  ASPEN_ASSERT(flying_bytes_ <= parcels_bytes_);
  return true;
}

void Outbox::again_from(std::uint64_t number) noexcept {
  while (next_ > 0 && parcels_[next_ - 1].number >= number) {
    --next_;
    flying_bytes_ -= parcels_[next_].bytes.size();
  }
}

void Outbox::for_each_left(const std::function<void(const Left&)>& use) const {
  const auto use_all = [&use](std::string_view entries, bool sent) {
    while (const std::optional<Entry> entry = take_entry(entries)) {
      if (entry->head.kind != EntryKind::piece) use({*entry, sent});
    }
    ASPEN_ASSERT(entries.empty());
  };
  const auto use_front = [&use](std::string_view front, bool sent) {
    ASPEN_ASSERT(front.size() >= entry_head_bytes);
    std::string headless(front);
    const auto size = static_cast<std::uint32_t>(front.size() - entry_head_bytes);
    std::memcpy(headless.data(), &size, sizeof(size));
    std::string_view rest = headless;
    use({*take_entry(rest), sent});
  };
  for (const Parcel& parcel : parcels_) {
    use_all(parcel.bytes.view().substr(parcel_head_bytes), parcel.sent);
  }
  for (const Cut& cut : cut_) use_front(cut.front, true);
  for (const Large& large : large_) {
    use_front(std::string_view(large.whole).substr(0, front_bytes), large.offset > 0);
    use_all(large.followers, false);
  }
  use_all(text_, false);
}

}  // namespace aspen::remote
