#include "node/client/login.h"

#include <algorithm>
#include <fstream>
#include <string_view>

#include "node/auth/errors.h"
#include "node/client/server.h"

namespace aspen::client {
namespace {

// Read for every call: the kubelet replaces a projected token before it expires.
Outcome<std::string> read_token(const std::string& path) {
  std::string token;
  std::ifstream(path) >> token;
  const bool printable = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (!token.empty() && printable) return token;
  return tl::unexpected(
      Failure{Conclusion::refused, "cannot read a token from " + path, "", Code::invalid_argument});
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
  const ::grpc::Status status = server.auth->Authenticate(&context, request, &response);
  if (status.ok() || status.error_message() == auth::errors::not_enabled.what) {
    return token_.emplace(response.token());
  }
  Failure failure = failure_of(server, context, status);
  // The member cannot tell whether a login is needed. If one is, it refuses the call too.
  if (failure.code == Code::uninitialised || failure.code == Code::no_leader) return {};
  if (failure.conclusion == Conclusion::unknown) failure.conclusion = Conclusion::unreachable;
  return tl::unexpected(failure);
}

bool Login::renews_after(const Failure& failure) {
  // etcd sends the last one after any change of users or roles.
  constexpr std::string_view reasons[] = {auth::errors::invalid_token.what,
                                          auth::errors::user_empty.what,
                                          "etcdserver: revision of auth store is old"};
  const auto is_given = [&failure](std::string_view why) { return failure.message.ends_with(why); };
  if (user_.empty() || std::ranges::none_of(reasons, is_given)) return false;
  const std::lock_guard lock(mutex_);
  token_.reset();
  return true;
}

}  // namespace aspen::client
