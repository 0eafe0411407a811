#include "node/replica/requests/renewals.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "node/auth/errors.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/command.h"
#include "node/replica/errors.h"

namespace aspen::replica {

namespace {

void answer(std::vector<Renewals::Responder>& responders, const Result<CommandReply>& reply) {
  const auto fail = [&responders](const Error& error) {
    for (Renewals::Responder& each : responders) each.fail(error);
  };
  if (!reply) return fail(reply.error());
  const auto& response = std::get<kv::LeaseRenewResponse>(reply->response);
  // It may come from another node.
  if (response.ttls_s.size() != responders.size()) return fail(error_timed_out);
  for (std::size_t i = 0; i < responders.size(); ++i) {
    if (response.ttls_s[i] == kv::LeaseRenewResponse::denied) {
      responders[i].fail(auth::errors::permission_denied);
    } else {
      responders[i].reply(LeaseRenewed{reply->header, response.ttls_s[i]});
    }
  }
}

}  // namespace

void Renewals::add(const RenewLease& message, Responder&& responder) noexcept {
  const auth::Caller node{.trusted = true};
  std::string caller;
  if (policy_.enabled()) caller = kv::encode_caller(message.caller ? *message.caller : node);
  Batch& batch = batches_[caller];
  if (batch.ids.size() == limits::lease_renewals_max) propose(caller, std::exchange(batch, {}));
  batch.deadline = std::max(batch.deadline, message.deadline);
  batch.ids.push_back(message.id);
  batch.responders.push_back(std::move(responder));
  ASPEN_ASSERT(batch.ids.size() == batch.responders.size());
  ASPEN_ASSERT(batch.ids.size() <= limits::lease_renewals_max);
}

void Renewals::propose() noexcept {
  if (batches_.empty()) return;
  for (auto& [caller, batch] : std::exchange(batches_, {})) propose(caller, std::move(batch));
}

void Renewals::propose(const std::string& caller, Batch&& batch) noexcept {
  const Bytes request(caller + kv::encode_request(kv::LeaseRenewRequest{std::move(batch.ids)}));
  auto answered = [responders = std::move(batch.responders)](Result<CommandReply>&& reply) mutable {
    answer(responders, reply);
  };
  proposals_.add({.request = request, .deadline = batch.deadline, .from_client = true},
                 CommandResponder::calling(std::move(answered)));
}

}  // namespace aspen::replica
