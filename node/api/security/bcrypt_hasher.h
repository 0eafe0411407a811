// bcrypt on threads of its own, at a low priority, so that logins do not delay other requests.
//
// Hosts take turns. The attempts of one host at one user run one after the other, and from the
// third failure in a row each waits longer. Another host, or another user, is not slowed down, so
// nobody can lock a user out from elsewhere. A password that has matched its hash before matches
// again without bcrypt, but it waits for its turn like any other.
//
// Bounds: limits::logins_waiting_max, limits::host_logins_waiting_max.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "node/api/pipeline/security.h"
#include "node/crypto/sha256.h"
#include "node/port/entropy.h"

namespace aspen::security {

class BcryptHasher final : public pipeline::PasswordHasher {
 public:
  struct Options {
    unsigned cost = 10;
    std::size_t threads = 1;  // they start with the first password
  };
  BcryptHasher(const Options& options, const Clock& clock, Entropy& entropy);
  // Waits for the running hashes, and drops the waiting ones.
  ~BcryptHasher() override;
  BcryptHasher(const BcryptHasher&) = delete;
  BcryptHasher& operator=(const BcryptHasher&) = delete;

  void hash(std::string password, std::function<void(Result<std::string>&&)> done) override;
  void verify(Attempt attempt, std::function<void(Result<void>&&)> done) override;

 private:
  using Source = std::pair<std::string, std::string>;  // host and user
  struct Job {
    Attempt attempt;
    std::function<void(Result<void>&&)> verified{};       // or
    std::function<void(Result<std::string>&&)> hashed{};  // of a new password

    [[nodiscard]] Source source() const { return {attempt.host, attempt.user}; }
    void refuse() const;
  };
  struct Host {
    std::deque<Job> jobs;
    std::uint64_t served = 0;  // the number of its last turn
  };
  struct Failures {
    unsigned in_a_row = 0;
    Instant next_attempt{};
  };

  void add(Job&& job);
  void work();
  // Precondition of these two: the lock is held. Lowers `wake` to when a delayed job is due.
  [[nodiscard]] std::optional<Job> take_next(Instant& wake);
  void note(const Source& source, bool matched);
  [[nodiscard]] bool matches(const Attempt& attempt);
  [[nodiscard]] std::string new_salt();

  const Options options_;
  const Clock& clock_;
  Entropy& entropy_;
  const std::string cache_key_;

  std::mutex mutex_;  // of what follows
  std::condition_variable changed_;
  std::map<std::string, Host> hosts_;  // that have jobs
  std::size_t waiting_ = 0;
  std::uint64_t turns_ = 0;
  std::set<Source> running_;
  std::map<Source, Failures> failures_;
  std::set<crypto::Digest> matched_;  // keyed digests of hash and password
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace aspen::security
