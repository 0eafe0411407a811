#include "node/api/security/bcrypt_hasher.h"

#include <crypt.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <span>

#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/port/thread_name.h"

namespace aspen::security {
namespace {

constexpr unsigned free_failures = 2;
constexpr Duration first_delay = std::chrono::milliseconds(100);
// Below a request's timeout, so that the right password still gets its answer.
constexpr Duration delay_max = std::chrono::seconds(3);
constexpr std::size_t remembered_max = 65'536;  // sources of failures, and matched passwords

constexpr Error too_many_logins{Code::overloaded, "etcdserver: too many requests"};

// Empty if `setting` is neither a salt nor a hash of bcrypt.
std::string bcrypt(const std::string& password, const std::string& setting) {
  if (!setting.starts_with("$2")) return {};
  const auto data = std::make_unique<crypt_data>();
  const char* hash = ::crypt_rn(password.substr(0, limits::password_bytes_max).c_str(),
                                setting.c_str(), data.get(), sizeof(crypt_data));
  return hash == nullptr ? std::string() : hash;
}

}  // namespace

BcryptHasher::BcryptHasher(const Options& options, const Clock& clock, Entropy& entropy)
    : options_(options), clock_(clock), entropy_(entropy), cache_key_(new_salt()) {}

BcryptHasher::~BcryptHasher() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

std::string BcryptHasher::new_salt() {
  std::array<char, 16> random{};
  entropy_.fill(std::as_writable_bytes(std::span(random)));
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> salt{};
  const char* made = ::crypt_gensalt_rn("$2a$", options_.cost, random.data(), random.size(),
                                        salt.data(), salt.size());
  ASPEN_ASSERT(made != nullptr);
  return made;
}

void BcryptHasher::hash(std::string password, std::function<void(Result<std::string>&&)> done) {
  add({{{}, {}, std::move(password), {}, Instant::never()}, nullptr, std::move(done)});
}

void BcryptHasher::verify(Attempt attempt, std::function<void(Result<void>&&)> done) {
  add({std::move(attempt), std::move(done)});
}

void BcryptHasher::Job::refuse() const {
  hashed ? hashed(tl::unexpected(too_many_logins)) : verified(tl::unexpected(too_many_logins));
}

void BcryptHasher::add(Job&& job) {
  std::unique_lock lock(mutex_);
  const auto known = hosts_.find(job.attempt.host);
  const std::size_t of_host = known == hosts_.end() ? 0 : known->second.jobs.size();
  if (stopping_ || waiting_ >= limits::logins_waiting_max ||
      of_host >= limits::host_logins_waiting_max) {
    lock.unlock();
    return job.refuse();
  }
  ++waiting_;
  hosts_[job.attempt.host].jobs.push_back(std::move(job));
  while (threads_.size() < options_.threads) threads_.emplace_back([this] { work(); });
  changed_.notify_one();
}

std::optional<BcryptHasher::Job> BcryptHasher::take_next(Instant& wake) {
  const Instant now = clock_.now();
  const auto is_due = [&](const Job& job) {
    if (job.hashed || job.attempt.deadline <= now) return true;
    const Source source = job.source();
    if (running_.contains(source)) return false;
    const auto failed = failures_.find(source);
    if (failed == failures_.end() || failed->second.next_attempt <= now) return true;
    wake = std::min({wake, failed->second.next_attempt, job.attempt.deadline});
    return false;
  };
  auto next = hosts_.end();
  std::deque<Job>::iterator due;
  for (auto host = hosts_.begin(); host != hosts_.end(); ++host) {
    if (next != hosts_.end() && next->second.served <= host->second.served) continue;
    const auto first = std::ranges::find_if(host->second.jobs, is_due);
    if (first == host->second.jobs.end()) continue;
    next = host;
    due = first;
  }
  if (next == hosts_.end()) return std::nullopt;
  Job job = std::move(*due);
  next->second.jobs.erase(due);
  next->second.served = ++turns_;
  if (next->second.jobs.empty()) hosts_.erase(next);
  --waiting_;
  return job;
}

void BcryptHasher::work() {
  name_this_thread("passwords");
  static_cast<void>(::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), 10));
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    Instant wake = clock_.now() + std::chrono::hours(1);
    const std::optional<Job> job = take_next(wake);
    if (!job) {
      changed_.wait_for(lock, wake - clock_.now());
      continue;
    }
    const bool verifies = !job->hashed && clock_.now() < job->attempt.deadline;
    if (verifies) running_.insert(job->source());
    lock.unlock();
    if (verifies) {
      const bool matched = matches(job->attempt);
      lock.lock();
      note(job->source(), matched);
      lock.unlock();
      job->verified(matched ? Result<void>() : tl::unexpected(auth::errors::login_failed));
    } else if (job->hashed) {
      job->hashed(bcrypt(job->attempt.password, new_salt()));
    } else {
      job->refuse();
    }
    lock.lock();
  }
}

bool BcryptHasher::matches(const Attempt& attempt) {
  const crypto::Digest digest =
      crypto::hmac_sha256(cache_key_, attempt.hash + '\0' + attempt.password);
  if (const std::lock_guard lock(mutex_); matched_.contains(digest)) return true;
  // An unknown user costs the same time, so that the answer does not show which names exist.
  const std::string computed =
      bcrypt(attempt.password, attempt.hash.empty() ? new_salt() : attempt.hash);
  const bool whole = attempt.password.find('\0') == std::string::npos;  // crypt stops there
  if (!whole || computed.empty() || !crypto::equal(computed, attempt.hash)) return false;
  const std::lock_guard lock(mutex_);
  if (matched_.size() >= remembered_max) matched_.clear();
  matched_.insert(digest);
  return true;
}

void BcryptHasher::note(const Source& source, bool matched) {
  running_.erase(source);
  changed_.notify_all();
  if (matched) {
    failures_.erase(source);
    return;
  }
  const Instant now = clock_.now();
  if (failures_.size() >= remembered_max) {
    std::erase_if(failures_, [now](const auto& each) { return each.second.next_attempt <= now; });
  }
  Failures& failed = failures_[source];
  if (++failed.in_a_row <= free_failures) return;
  const unsigned doublings = std::min(failed.in_a_row - free_failures - 1, 8U);
  failed.next_attempt = now + std::min(first_delay * (1 << doublings), delay_max);
}

}  // namespace aspen::security
