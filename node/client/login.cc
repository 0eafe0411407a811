#include "node/client/login.h"

#include <algorithm>
#include <fstream>

#include "node/client/server.h"

namespace aspen::client {
namespace {

// Read for every call: the kubelet replaces a projected token before it expires.
Outcome<std::string> read_token(const std::string& path) {
  std::string token;
  std::ifstream(path) >> token;
  if (token.starts_with("\xef\xbb\xbf")) token.erase(0, 3);
  const bool printable = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (!token.empty() && printable) return token;
  return refused(
      "cannot read a token from " + path + ": expected ASCII text; save a UTF-16 file as UTF-8",
      Code::invalid_argument);
}

}  // namespace

Outcome<std::string> Login::token(Server& server, SystemTime by) {
  if (!token_file_.empty()) return read_token(token_file_);
  if (user_.empty()) return {};
  const std::lock_guard lock(mutex_);
  if (token_) return *token_;
  etcdserverpb::AuthenticateRequest request;
  request.set_name(user_);
  request.set_password(password_);
  etcdserverpb::AuthenticateResponse response;
  ::grpc::ClientContext context;
  context.set_deadline(by);
  const ::grpc::Status status = call_unary(server, context, request, response);
  if (status.ok()) return token_.emplace(response.token());
  Failure failure = failure_of(server, context, status);
  if (failure.reason == Reason::auth_disabled) return token_.emplace();
  // The member cannot tell whether a login is needed. If one is, it refuses the call too.
  if (failure.code == Code::uninitialised || failure.code == Code::no_leader) return {};
  if (failure.conclusion == Conclusion::unknown) failure.conclusion = Conclusion::unreachable;
  return tl::unexpected(failure);
}

bool Login::renews_after(const Failure& failure) {
  const bool helps =
      failure.reason == Reason::token_invalid || failure.reason == Reason::login_required;
  if (user_.empty() || !helps) return false;
  const std::lock_guard lock(mutex_);
  token_.reset();
  return true;
}

}  // namespace aspen::client
