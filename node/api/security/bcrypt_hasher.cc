#include "node/api/security/bcrypt_hasher.h"

#include <crypt.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <span>

#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/limits.h"
#include "node/port/thread_name.h"
#include "node/port/thread_priority.h"

namespace aspen::security {
namespace {

constexpr unsigned free_failures = 2;
constexpr Duration first_delay = std::chrono::milliseconds(100);
constexpr Duration delay_max = std::chrono::seconds(3);  // below a request's timeout
constexpr Duration owed_max = 32 * delay_max;
constexpr std::size_t remembered_max = 65'536;  // sources of failures, and checked passwords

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
  if (stopping_) {
    lock.unlock();
    return job.refuse();
  }
  auto host = hosts_.try_emplace(job.attempt.host).first;
  host->second.jobs.push_back(std::move(job));
  while (threads_.size() < options_.threads) threads_.emplace_back([this] { work(); });
  changed_.notify_one();
  if (++waiting_ > limits::logins_waiting_max) {
    // The longest queue gives way, so that a few hosts cannot take all places.
    host = std::ranges::max_element(hosts_, {},
                                    [](const auto& each) { return each.second.jobs.size(); });
  } else if (host->second.jobs.size() <= limits::host_logins_waiting_max) {
    return;
  }
  const Job last = std::move(host->second.jobs.back());
  host->second.jobs.pop_back();
  if (host->second.jobs.empty()) hosts_.erase(host);
  --waiting_;
  lock.unlock();
  last.refuse();
}

std::optional<BcryptHasher::Job> BcryptHasher::take_next() {
  const auto is_due = [this](const Job& job) {
    return job.hashed || !running_.contains(job.source());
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
  // Only a little: a client waits for each hash, also on a machine that is busy.
  lower_priority_of_this_thread(5);
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const Instant now = clock_.now();
    const Instant wake = delayed_.empty() ? now + std::chrono::hours(1) : delayed_.begin()->first;
    if (wake <= now) {
      auto answer = delayed_.extract(delayed_.begin());
      lock.unlock();
      std::exchange(answer.mapped(), nullptr)();
      lock.lock();
    } else if (const std::optional<Job> job = take_next()) {
      run(*job, lock);
    } else {
      changed_.wait_for(lock, wake - now);
    }
  }
}

void BcryptHasher::run(const Job& job, std::unique_lock<std::mutex>& lock) {
  Verdict verdict = job.hashed ? Verdict{} : judge(job, lock);
  if (verdict.due > job.attempt.deadline)
    verdict = {tl::unexpected(too_many_logins), job.attempt.deadline};
  changed_.notify_all();
  if (verdict.due > clock_.now() && delayed_.size() < limits::logins_waiting_max) {
    delayed_.emplace(verdict.due, [done = job.verified, error = verdict.result.error()] {
      done(tl::unexpected(error));
    });
    return;
  }
  lock.unlock();
  job.hashed ? job.hashed(bcrypt(job.attempt.password, new_salt()))
             : job.verified(std::exchange(verdict.result, {}));
  lock.lock();
}

BcryptHasher::Verdict BcryptHasher::judge(const Job& job, std::unique_lock<std::mutex>& lock) {
  const Attempt& attempt = job.attempt;
  const Source source = job.source();
  const Instant now = clock_.now();
  const auto failed = failures_.find(source);
  if (attempt.deadline <= now ||
      (failed != failures_.end() && failed->second.delayed_until > now + owed_max)) {
    return {tl::unexpected(too_many_logins), now + delay_max};
  }
  Writer guess;
  guess.bytes(attempt.host).bytes(attempt.user).bytes(attempt.hash).bytes(attempt.password);
  const crypto::Digest digest = crypto::hmac_sha256(cache_key_, guess.view());
  if (rejected_.contains(digest)) {
    return {tl::unexpected(auth::errors::login_failed), note_failure(source, true)};
  }
  running_.insert(source);
  lock.unlock();
  const bool matched = matches(attempt);
  lock.lock();
  running_.erase(source);
  if (matched) {
    if (failures_.contains(source)) failures_[source].in_a_row = 0;
    return {};
  }
  if (rejected_.size() >= remembered_max) rejected_.clear();
  rejected_.insert(digest);
  return {tl::unexpected(auth::errors::login_failed), note_failure(source, false)};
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

// Returns when to answer.
Instant BcryptHasher::note_failure(const Source& source, bool repeated) {
  const Instant now = clock_.now();
  if (failures_.size() >= remembered_max) {
    std::erase_if(failures_, [now](const auto& each) { return each.second.delayed_until <= now; });
  }
  Failures& failed = failures_[source];
  if (++failed.in_a_row <= free_failures) return now;
  const unsigned doublings = std::min(failed.in_a_row - free_failures - 1, 8U);
  const Duration delay = std::min(first_delay * (1 << doublings), delay_max);
  if (repeated) return now + delay;
  failed.delayed_until = std::max(failed.delayed_until, now) + delay;
  return failed.delayed_until;
}

}  // namespace aspen::security
