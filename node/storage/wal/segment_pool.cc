#include "node/storage/wal/segment_pool.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/port/thread_name.h"

namespace aspen::storage::wal {
namespace {

constexpr std::string_view prefix = "spare-";
constexpr std::string_view unfinished_suffix = ".new";
// How soon a full disk is tried again.
constexpr std::chrono::milliseconds retry_interval{100};
// Spares beyond those needed are kept for so many intervals after the last one was taken.
constexpr std::chrono::milliseconds surplus_interval{1000};
constexpr std::size_t surplus_looks_max = 30;

bool is_finished(const std::string& name) noexcept {
  return !name.ends_with(unfinished_suffix);
}

}  // namespace

SegmentPool::SegmentPool(FileSystem& files, Options options)
    : files_(files), options_(std::move(options)), new_bytes_(options_.segment_bytes_min) {}

SegmentPool::~SegmentPool() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

bool SegmentPool::owns(const std::string& name) noexcept {
  return name.starts_with(prefix);
}

Result<void> SegmentPool::adopt(const std::vector<std::string>& names) {
  ASPEN_ASSERT(!thread_.joinable());
  for (const std::string& name : names) {
    const std::string digits = name.substr(prefix.size(), 16);
    const bool numbered = digits.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (numbered && !digits.empty()) {
      next_number_ = std::max<std::uint64_t>(next_number_, std::stoull(digits, nullptr, 16) + 1);
    }
    auto file = files_.open(path(name), OpenMode::existing);
    if (!file) return tl::unexpected(file.error());
    auto size = (*file)->size_bytes();
    if (!size) return tl::unexpected(size.error());
    if (is_finished(name) && allows(*size) && ready_.size() < limits::log_spares_max) {
      ready_.push_back({name, std::move(*file), *size});
      continue;
    }
    if (auto removed = files_.remove(path(name)); !removed) return removed;
  }
  return {};
}

void SegmentPool::start() {
  ASPEN_ASSERT(!thread_.joinable());
  if (options_.preparation == Preparation::background) {
    thread_ = std::thread([this]() noexcept { run(); });
  }
}

bool SegmentPool::allows(std::uint64_t size_bytes) const noexcept {
  return options_.segment_bytes_min <= size_bytes && size_bytes <= options_.segment_bytes_max;
}

void SegmentPool::resize(std::uint64_t segment_bytes) {
  const std::lock_guard lock(mutex_);
  new_bytes_ = std::clamp(segment_bytes, options_.segment_bytes_min, options_.segment_bytes_max);
}

std::uint64_t SegmentPool::next_bytes() const noexcept {
  return limit_ > SpareSegments::plenty ? options_.segment_bytes_min : new_bytes_;
}

void SegmentPool::limit(SpareSegments limit) {
  std::unique_lock lock(mutex_);
  const auto is_large = [this](const Spare& each) {
    return each.size_bytes > options_.segment_bytes_min;
  };
  shrink_due_ = limit == SpareSegments::smallest && std::ranges::any_of(ready_, is_large);
  if (std::exchange(limit_, limit) != limit || shrink_due_) changed_.notify_all();
  if (options_.preparation == Preparation::background) return;
  full_ = false;
  while (!error_ && work(lock)) {
  }
}

bool SegmentPool::meets(const Demand& demand) const noexcept {
  const auto large = [&demand](const Spare& each) { return each.size_bytes >= demand.large_bytes; };
  return ready_.size() >= demand.spares &&
         std::cmp_greater_equal(std::ranges::count_if(ready_, large), demand.large);
}

Result<std::vector<Spare>> SegmentPool::take(std::size_t count, Reserve reserve,
                                             std::uint64_t bytes_min) {
  ASPEN_ASSERT(bytes_min <= options_.segment_bytes_max);
  std::unique_lock lock(mutex_);
  const Demand needed{count + (reserve == Reserve::keep ? 1 : 0), count, bytes_min};
  wanted_ = {std::max(needed.spares, limits::log_spares_ready), count, bytes_min};
  looks_since_take_ = 0;
  if (options_.preparation == Preparation::in_line) full_ = false;
  while (!meets(needed)) {
    if (error_) return tl::unexpected(*error_);
    if (full_ && recycled_.empty()) {
      return fail(Code::no_space, "the disk is full: no space for another log segment");
    }
    if (options_.preparation == Preparation::background) {
      changed_.notify_all();
      changed_.wait(lock);
      continue;
    }
    const bool worked = work(lock);
    ASPEN_ASSERT(worked);
  }
  std::vector<Spare> taken;
  for (auto spare = ready_.begin(); taken.size() < count;) {
    if (spare->size_bytes < bytes_min) {
      ++spare;
      continue;
    }
    taken.push_back(std::move(*spare));
    spare = ready_.erase(spare);
  }
  wanted_ = {};
  changed_.notify_all();
  return taken;
}

void SegmentPool::recycle(std::vector<std::string> names) {
  std::unique_lock lock(mutex_);
  std::ranges::move(names, std::back_inserter(recycled_));
  ASPEN_ASSERT(recycled_.size() <= limits::log_segments_max);
  changed_.notify_all();
  if (options_.preparation == Preparation::background) return;
  while (!recycled_.empty() && !error_) recycle_one(lock);
}

std::size_t SegmentPool::ready() const {
  const std::lock_guard lock(mutex_);
  return ready_.size();
}

std::uint64_t SegmentPool::room_bytes(std::uint64_t overhead_bytes) const {
  const std::lock_guard lock(mutex_);
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i + 1 < ready_.size(); ++i)
    bytes += ready_[i].size_bytes - overhead_bytes;
  return bytes;
}

bool SegmentPool::lacks_room() const {
  const std::lock_guard lock(mutex_);
  return full_ && (options_.preparation == Preparation::background || limit_.has_value());
}

LogSpace SegmentPool::space() const {
  const std::lock_guard lock(mutex_);
  LogSpace space;
  for (const Spare& each : ready_) space.spare_bytes += each.size_bytes;
  const std::uint64_t least_bytes = limits::log_spares_ready * options_.segment_bytes_min;
  space.excess_spare_bytes = space.spare_bytes - std::min(space.spare_bytes, least_bytes);
  return space;
}

Result<void> SegmentPool::status() const {
  const std::lock_guard lock(mutex_);
  if (error_) return tl::unexpected(*error_);
  return {};
}

void SegmentPool::run() {
  name_this_thread("log-spares");
  std::unique_lock lock(mutex_);
  while (!stopping_ && !error_) {
    if (work(lock)) {
      changed_.notify_all();
      continue;
    }
    if (!full_ && ready_.size() <= limits::log_spares_ready) {
      changed_.wait(lock);
    } else if (changed_.wait_for(lock, full_ ? retry_interval : surplus_interval) ==
               std::cv_status::timeout) {
      if (full_) prepare(lock);
      ++looks_since_take_;
      changed_.notify_all();
    }
  }
}

// Spares beyond those needed go when the disk is short of space, and when the load has ended.
bool SegmentPool::trim(std::unique_lock<std::mutex>& lock) {
  const bool kept = limit_ <= SpareSegments::plenty && looks_since_take_ <= surplus_looks_max;
  if (kept || wanted_.large > 0 || ready_.size() <= wanted_.spares) return false;
  remove_spare(lock, std::ranges::max_element(ready_, {}, &Spare::size_bytes));
  return true;
}

// A large spare goes only if a small one can take its place: on a disk that other files have
// filled, the spares are all the space that the log has for deletes.
bool SegmentPool::shrink(std::unique_lock<std::mutex>& lock) {
  if (!std::exchange(shrink_due_, false)) return false;
  lock.unlock();
  const std::uint64_t free = files_.free_bytes(options_.directory).value_or(0);
  lock.lock();
  if (wanted_.large > 0 || !meets(wanted_)) return true;
  const auto largest = std::ranges::max_element(ready_, {}, &Spare::size_bytes);
  const std::uint64_t gain = largest->size_bytes - options_.segment_bytes_min;
  if (gain > 0 && free + gain >= options_.keep_free_bytes) remove_spare(lock, largest);
  return true;
}

void SegmentPool::remove_spare(std::unique_lock<std::mutex>& lock,
                               const std::deque<Spare>::iterator& spare) {
  Spare removed = std::move(*spare);
  ready_.erase(spare);
  lock.unlock();
  removed.file.reset();
  const Result<void> done = files_.remove(path(removed.name));
  lock.lock();
  if (!done) error_ = done.error();
  full_ = false;
}

bool SegmentPool::work(std::unique_lock<std::mutex>& lock) {
  if (!recycled_.empty()) {
    recycle_one(lock);
    return true;
  }
  if (meets(wanted_)) return trim(lock) || shrink(lock);
  if (full_) return false;
  prepare(lock);
  return true;
}

void SegmentPool::prepare(std::unique_lock<std::mutex>& lock) {
  const std::string name = next_name();
  const std::uint64_t size_bytes = std::max(next_bytes(), wanted_.large_bytes);
  lock.unlock();
  auto spare = create(name, size_bytes);
  lock.lock();
  full_ = !spare && spare.error().code == Code::no_space;
  if (spare) {
    ready_.push_back(std::move(*spare));
  } else if (!full_) {
    error_ = spare.error();
  }
}

Result<Spare> SegmentPool::create(const std::string& name, std::uint64_t size_bytes) {
  auto free = files_.free_bytes(options_.directory);
  if (!free) return tl::unexpected(free.error());
  if (*free < size_bytes + options_.keep_free_bytes) {
    return fail(Code::no_space, "the disk is full: no space for another log segment");
  }
  const std::string unfinished = name + std::string(unfinished_suffix);
  auto file = files_.open(path(unfinished), OpenMode::create_new);
  if (!file) return tl::unexpected(file.error());
  auto made = (*file)->allocate_zeroed(size_bytes);
  if (made) made = (*file)->sync();
  file->reset();
  Result<Spare> spare =
      made ? rename_to_spare(unfinished, name, size_bytes) : tl::unexpected(made.error());
  // What was allocated in vain must not fill the disk further. After the rename there is nothing
  // to remove, and the error that came then is the one that counts.
  if (!spare) static_cast<void>(files_.remove(path(unfinished)));
  return spare;
}

Result<Spare> SegmentPool::rename_to_spare(const std::string& from, const std::string& name,
                                           std::uint64_t size_bytes) {
  if (auto renamed = files_.rename(path(from), path(name)); !renamed) {
    return tl::unexpected(renamed.error());
  }
  if (auto synced = files_.sync_directory(options_.directory); !synced) {
    return tl::unexpected(synced.error());
  }
  auto file = files_.open(path(name), OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  return Spare{name, std::move(*file), size_bytes};
}

void SegmentPool::recycle_one(std::unique_lock<std::mutex>& lock) {
  const std::string from = std::move(recycled_.front());
  recycled_.pop_front();
  const bool wanted =
      ready_.size() < (limit_ > SpareSegments::plenty ? wanted_.spares : limits::log_spares_max);
  const std::string name = next_name();
  const std::uint64_t new_bytes = next_bytes();
  lock.unlock();
  auto spare = wanted ? reuse(from, name, new_bytes) : remove_old(from);
  lock.lock();
  if (!spare) error_ = spare.error();
  if (spare && *spare) ready_.push_back(std::move(**spare));
  full_ = false;
}

Result<std::optional<Spare>> SegmentPool::reuse(const std::string& from, const std::string& name,
                                                std::uint64_t new_bytes) {
  auto file = files_.open(path(from), OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  auto size = (*file)->size_bytes();
  if (!size) return tl::unexpected(size.error());
  // With some tolerance, so that a log whose size oscillates does not zero new files all the time.
  if (!allows(*size) || *size < new_bytes / 2 || *size > 2 * new_bytes) return remove_old(from);
  auto spare = rename_to_spare(from, name, *size);
  if (!spare) return tl::unexpected(spare.error());
  return std::move(*spare);
}

Result<std::optional<Spare>> SegmentPool::remove_old(const std::string& name) {
  if (auto removed = files_.remove(path(name)); !removed) return tl::unexpected(removed.error());
  return std::optional<Spare>();
}

std::string SegmentPool::path(const std::string& name) const {
  return options_.directory + "/" + name;
}

std::string SegmentPool::next_name() {
  return std::string(prefix) + to_hex(next_number_++);
}

}  // namespace aspen::storage::wal
