// The token that a client sends with its calls: from a file, or from a login with a password. For
// this library alone.
//
// Thread: any.
#pragma once

#include <grpcpp/client_context.h>

#include <chrono>
#include <mutex>
#include <optional>
#include <string>

#include "node/client/client.h"

namespace aspen::client {

struct Server;

class Login {
 public:
  explicit Login(const Credentials& credentials)
      : user_(credentials.user),
        password_(credentials.password),
        token_file_(credentials.token_file) {}

  // Empty: the call needs none. It may log in at `server`, which is connected. A failure means that
  // the call was not sent.
  [[nodiscard]] Outcome<std::string> token(Server& server,
                                           std::chrono::system_clock::time_point by);
  // Forgets the token if the failure is about it. True: the call may succeed with a new one.
  [[nodiscard]] bool renews_after(const Failure& failure);

 private:
  const std::string user_;
  const std::string password_;
  const std::string token_file_;
  std::mutex mutex_;
  std::optional<std::string> token_;  // empty: the cluster has auth disabled
};

inline void add_token(const std::string& token, ::grpc::ClientContext& context) {
  if (!token.empty()) context.AddMetadata("token", token);
}

}  // namespace aspen::client
