#include "node/backup/s3/object_files.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/port/files.h"

namespace aspen::backup::s3 {
namespace {

constexpr Error read_only{Code::unsupported, "S3 objects are read-only"};

// Whoever reads on from where he stopped is read ahead, more each time.
constexpr std::size_t ahead_bytes_min = 256 * 1024;
constexpr std::size_t ahead_bytes_max = 16 * 1024 * 1024;

class ObjectFile final : public ReadOnlyFile {
 public:
  ObjectFile(std::shared_ptr<Bucket> bucket, std::string key, std::uint64_t size_bytes)
      : ReadOnlyFile(size_bytes, read_only), bucket_(std::move(bucket)), key_(std::move(key)) {}

  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset,
                                         std::span<char> space) const override {
    if (offset >= size_bytes_) return 0;
    const std::size_t wanted = std::min<std::uint64_t>(space.size(), size_bytes_ - offset);
    std::size_t done = 0;
    while (done < wanted) {
      const std::uint64_t at = offset + done;
      const bool held = at >= ahead_at_ && at < ahead_at_ + ahead_.size();
      if (!held) {
        if (Result<void> got = fetch(at, wanted - done); !got) return tl::unexpected(got.error());
      }
      const std::size_t from = at - ahead_at_;
      const std::size_t some = std::min(wanted - done, ahead_.size() - from);
      std::copy_n(&ahead_[from], some, &space[done]);
      done += some;
    }
    ASPEN_ASSERT(done == wanted);
    return done;
  }

 private:
  [[nodiscard]] Result<void> fetch(std::uint64_t at, std::size_t wanted) const {
    const bool goes_on = at == ahead_at_ + ahead_.size();
    window_ = goes_on ? std::min(window_ * 2, ahead_bytes_max) : ahead_bytes_min;
    const std::size_t size = std::min<std::uint64_t>(std::max(window_, wanted), size_bytes_ - at);
    ahead_.assign(size, '\0');
    ahead_at_ = at;
    Result<void> got = bucket_->read(key_, at, ahead_);
    if (!got) ahead_.clear();
    return got;
  }

  const std::shared_ptr<Bucket> bucket_;
  const std::string key_;
  mutable std::string ahead_;
  mutable std::uint64_t ahead_at_ = 0;
  mutable std::size_t window_ = ahead_bytes_min;
};

}  // namespace

std::string ObjectFiles::words() const {
  for (const auto& [name, bucket] : buckets_) {
    if (!bucket->words().empty()) return bucket->words();
  }
  return {};
}

Result<std::unique_ptr<File>> ObjectFiles::open(const std::string& path, OpenMode mode) {
  if (!is_place(path)) return FileSystemDecorator::open(path, mode);
  if (mode != OpenMode::existing) return tl::unexpected<Error>(read_only);
  auto place = parse_place(path);
  if (!place || place->key.empty()) {
    return fail(Code::invalid_argument, "expected s3://BUCKET/NAME");
  }
  std::shared_ptr<Bucket>& bucket = buckets_[place->bucket];
  if (!bucket) bucket = std::make_shared<Bucket>(access_, place->bucket);
  const auto size = bucket->size_bytes(place->key);
  if (!size) return tl::unexpected<Error>(size.error());
  return std::make_unique<ObjectFile>(bucket, std::move(place->key), *size);
}

}  // namespace aspen::backup::s3
