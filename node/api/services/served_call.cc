#include "node/api/services/served_call.h"

#include <string>
#include <utility>
#include <variant>

#include "node/api/services/status.h"
#include "node/base/assert.h"
#include "node/wire/etcd_names.h"

namespace aspen::services {

ServedCall::ServedCall(ServedMethod& method, const CallHead& head)
    : method_(method),
      started_(method.shared.clock.now()),
      caller_(caller_of(head, {started_, method.shared.service.latest_deadline()})),
      requires_leader_(services::requires_leader(head)),
      go_client_(method.method.effect == pipeline::Effect::etcd_write && is_go_client(head)) {
  ASPEN_ASSERT(std::holds_alternative<pipeline::ServeCall>(method.method.serve));
  method_.metrics.on_started();
}

// ---- from the server

void ServedCall::start(pipeline::MessageParts request) {
  std::size_t bytes = 0;
  for (const std::string_view part : request) bytes += part.size();
  method_.metrics.on_received(bytes);
  if (requires_leader_) return serve_with_leader(request);
  serve(request);
}

void ServedCall::cancel() {
  if (!claim()) return;
  const pipeline::Status status = etcd_status(Error{Code::cancelled});
  count_end(status.code);
  send_refusal(status);
}

void ServedCall::let_go() {
  method_.shared.answers.give_back(held_bytes_);
  release();
}

void ServedCall::serve(pipeline::MessageParts request) {
  std::get<pipeline::ServeCall>(method_.method.serve)(*this, request);
}

void ServedCall::serve_with_leader(pipeline::MessageParts request) {
  std::string held;
  for (const std::string_view part : request) held.append(part);
  method_.shared.service.view(caller_, [this, held = std::move(held)](auto&& view) {
    // After the server's stop nothing behind `method_` may be touched, but no call is unfinished.
    if (finished()) {
      refuse(Error{Code::cancelled});
    } else if (!view) {
      refuse(view.error(), etcd_status);
    } else if (!view->body.raft.soft.leader) {
      refuse(Error{Code::no_leader}, etcd_status);
    } else {
      const std::string_view whole(held);
      serve({&whole, 1});
    }
  });
}

// ---- from the service

void ServedCall::answer(std::size_t size_bytes, const Write& write) {
  if (claim()) {
    if (method_.shared.answers.take(size_bytes)) {
      held_bytes_ = size_bytes;
      method_.metrics.on_sent(size_bytes);
      count_end(pipeline::StatusCode::ok);
      send_answer(size_bytes, write);
    } else {
      const bool changed = method_.method.effect != pipeline::Effect::none;
      finish_refused(Error{changed ? Code::timed_out : Code::overloaded}, etcd_status);
    }
  }
  release();
}

void ServedCall::refuse(const Error& error, const pipeline::StatusOf& status_of) {
  if (claim()) finish_refused(error, status_of);
  release();
}

void ServedCall::refuse(const Error& error) {
  if (claim()) finish_refused(error, method_.method.status_of);
  release();
}

// The code goes along as metadata: a status alone does not tell a client of ours whether the
// request may have taken effect.
void ServedCall::finish_refused(const Error& error, const pipeline::StatusOf& status_of) {
  ASPEN_ASSERT(error.code != Code::ok);
  std::optional<pipeline::Status> status;
  if (go_client_) status = elsewhere_status(error);
  if (!status) status = status_of(error);
  status->metadata.emplace_back(wire::code_metadata, to_string(error.code));
  count_end(status->code);
  send_refusal(*status);
}

void ServedCall::count_end(pipeline::StatusCode code) {
  method_.metrics.on_handled(code, method_.shared.clock.now() - started_);
}

void ServedCall::release() noexcept {
  if (references_.fetch_sub(1, std::memory_order_acq_rel) == 1) destroy();
}

}  // namespace aspen::services
