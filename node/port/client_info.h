// What a listener knows about the client of a connection. The HTTP server fills it in once per
// connection, and the request pipeline authenticates by it; it is a port so that neither has to
// include the other.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace aspen {

// The names in a client certificate that one of the node's client CAs has issued.
struct CertificateNames {
  std::string common_name;               // empty if the subject has none
  std::vector<std::string> other_names;  // SANs: DNS names, IP addresses, URIs, e-mail addresses
};

struct ClientInfo {
  std::string address;  // for logs: host:port, or "control socket"
  // Only the owner of the data directory can open the control socket.
  bool over_control_socket = false;
  std::optional<CertificateNames> certificate{};  // absent: none was sent, or it has no name
  bool lacks_certificate = false;                 // the listener has a client CA, and none was sent
};

}  // namespace aspen
