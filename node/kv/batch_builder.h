// Turns the commands of one batch into operations on the state store. Nothing reaches the store
// before finish(): a failed read leaves it as it was. A command that fails with an error of its own
// changes nothing either, whatever it had written before: BatchBuilder takes it back.
//
// Owned by one call of Store::apply().
// It checks each command, and executes those that span several parts.
#pragma once

#include <tuple>
#include <vector>

#include "node/base/error.h"
#include "node/kv/batch/replay_part.h"
#include "node/kv/command.h"

namespace aspen::kv {

class BatchBuilder : private BatchPart {
 public:
  // What the store keeps in memory.
  struct Caches {
    RecentKeys& known;
    const LeaseEnds& ends;
    const AuthState& auth;
  };
  // The draft's view shows the state that the draft and the caches describe. All outlive the
  // builder.
  BatchBuilder(BatchDraft& draft, const Caches& caches)
      : BatchPart(draft),
        access_(draft, caches.auth.policy),
        quotas_(draft, caches.auth.usage, access_),
        leases_(draft, caches.ends, quotas_),
        keys_(draft, caches.known, quotas_, leases_),
        fences_(draft, caches.auth.fencing.fences, leases_, keys_),
        replay_(draft, caches.auth.fencing.replication,
                {access_, quotas_, leases_, keys_, fences_}) {}

  template <class Part>
  [[nodiscard]] Part& part() noexcept {
    return std::get<Part&>(std::tie(*this, access_, quotas_, leases_, keys_, fences_, replay_));
  }
  [[nodiscard]] State& state() noexcept { return state_; }
  [[nodiscard]] const std::vector<JournalEntry>& journal() const noexcept { return journal_; }
  [[nodiscard]] auth::Fencing fencing() const {
    return {state_.role(), replay_.record(), fences_.all()};
  }

  // The command must see the batch's writes as a past revision, or reads what only the state store
  // has: it needs a batch of its own.
  [[nodiscard]] bool must_start_a_batch(const Request& request) const;
  // Executes a command. Possible errors of the command: those of errors.h and auth/errors.h. Errors
  // of the store (io_error, corrupt) end the batch: durability_failure(code).
  [[nodiscard]] Result<Response> execute(const Command& command);
  [[nodiscard]] Result<AuthResponse> change_auth(const AuthRequest& request);
  [[nodiscard]] Result<LeaseRenewResponse> renew(const LeaseRenewRequest& request);
  [[nodiscard]] Result<LeaseClockResponse> end_leases();
  // Adds the rows of what is newest now: keys, leases and state. Call it once, last.
  void finish();

 private:
  // Takes a revision if it changes something.
  [[nodiscard]] Result<Response> execute_one(const Request& request);
  [[nodiscard]] std::size_t timeline() const noexcept;
  void add_to_journal();
  void add_to_journal(JournalEntry entry, Revision revision);

  AccessPart access_;
  QuotaPart quotas_;
  LeasePart leases_;
  KeyPart keys_;
  FencePart fences_;
  ReplayPart replay_;
  std::vector<JournalEntry> journal_;
};

}  // namespace aspen::kv
