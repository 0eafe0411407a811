// bcrypt on threads of its own, at a low priority, so that logins do not delay other requests.
//
// Hosts take turns, and the attempts of one host at one user run one after the other. A password
// that was checked before needs no bcrypt again.
//
// From the third failure in a row the answer is delayed. The right password is not, because many
// clients may share a host. A guesser need not wait for answers, so the delays of different wrong
// passwords add up, and a host that owes too much gets no password of that user checked. Repeating
// a wrong password, as a client with an outdated one does, adds nothing.
//
// Bounds: limits::host_logins_waiting_max; limits::logins_waiting_max for the queued jobs, and
// again for the delayed answers.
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
    Instant delayed_until{};  // the sum of the delays of its guesses
  };
  struct Verdict {
    Result<void> result;
    Instant due{};
  };

  void add(Job&& job);
  void work();
  // Precondition of these four: the lock is held. The first two release it meanwhile.
  void run(const Job& job, std::unique_lock<std::mutex>& lock);
  [[nodiscard]] Verdict judge(const Job& job, std::unique_lock<std::mutex>& lock);
  [[nodiscard]] Instant note_failure(const Source& source, bool repeated);
  [[nodiscard]] std::optional<Job> take_next();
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
  std::set<crypto::Digest> matched_;                       // keyed digests of hash and password
  std::set<crypto::Digest> rejected_;                      // the same, with their source
  std::multimap<Instant, std::function<void()>> delayed_;  // answers
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace aspen::security
