// Who asks something of the gateway, and until when. Every operation of the gateway gets a Caller.
//
// A Caller is a value: whoever has to know it later keeps a copy, which may outlive the call and
// the connection. Thread: any.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/time.h"

namespace aspen::pipeline {

// What a client's certificate says that its client is called. The node accepts a client certificate
// only if one of its own authorities for clients has issued it.
struct CertificateNames {
  std::string common_name;               // empty: the certificate has none
  std::vector<std::string> other_names;  // DNS names, IP addresses, URIs and e-mail addresses
};

// The connection that a call came over. Most calls ask nothing of it, so that it works out each
// answer when it is asked.
class Connection {
 public:
  virtual ~Connection() = default;
  // The client's address for logs: host:port, or "control socket".
  [[nodiscard]] virtual std::string address() const = 0;
  // Only who owns the node's data directory can open its control socket.
  [[nodiscard]] virtual bool over_control_socket() const = 0;
  // Absent: the client has shown no certificate, or one without a name.
  [[nodiscard]] virtual std::optional<CertificateNames> certificate() const = 0;
};

struct Caller {
  // The caller waits no longer for the answer.
  Instant deadline = Instant::never();
  // Null: the node itself asks.
  std::shared_ptr<const Connection> connection = nullptr;
  // What etcd's Authenticate gives to a user, as the client sent it: nobody has checked it yet.
  // Absent: the client sent none, which is not the same as an empty one.
  std::optional<std::string> token = std::nullopt;
};

}  // namespace aspen::pipeline
