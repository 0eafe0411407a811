#include "node/client/connect_failure.h"

#include <array>

#include "node/base/assert.h"

namespace aspen::client {
namespace {

struct Meaning {
  std::string_view said;
  std::string_view means;
};

// What the network says, whatever is spoken on it.
constexpr std::array<Meaning, 9> of_the_network{{
    {"onnection refused", "connection refused: start the node, or correct the endpoint"},
    {"No such file", "no such socket: start the node, or correct the endpoint"},
    {"ermission denied", "permission denied"},
    {"DNS", "cannot resolve the host name"},
    {"imeout", "connection timed out"},
    {"imed out", "connection timed out"},
    {"FD Shutdown", "connection timed out"},  // gRPC has given up a TCP connect
    {"unreachable", "no route to host"},
    {"No route", "no route to host"},
}};

constexpr std::array<Meaning, 3> of_tls{{
    {"certificate verify failed",
     "the server certificate has expired, or is not signed by a CA in --cacert"},
    {"wrong version number", "the server does not use TLS: omit --cacert and https://"},
    {"Peer name", "the server certificate does not match the host name"},
}};

template <class Meanings>
std::string_view find(std::string_view said, const Meanings& meanings) {
  for (const Meaning& meaning : meanings) {
    if (said.find(meaning.said) != std::string_view::npos) return meaning.means;
  }
  return {};
}

}  // namespace

std::string why_unreachable(std::string_view said, Security security, Shown shown) {
  ASPEN_ASSERT(security == Security::tls || shown == Shown::nothing);
  if (said.empty()) return "connection timed out";
  if (const auto known = find(said, of_the_network); !known.empty()) return std::string(known);
  const std::string or_limit = "; or the server is at its connection limit";
  if (security == Security::plain) {
    return "this is not a client port, or the server requires TLS (see --cacert)" + or_limit;
  }
  if (const auto known = find(said, of_tls); !known.empty()) return std::string(known);
  // A server that refuses a certificate does so with an alert, or after the handshake.
  if (said.find("Handshake read failed") != std::string_view::npos) {
    return "the server did not complete the TLS handshake: it may be unresponsive, or not use TLS" +
           or_limit;
  }
  if (shown == Shown::nothing) {
    return "the server may require a client certificate (see --cert and --key)" + or_limit;
  }
  return "the server may have rejected the --cert certificate: check the server's log" + or_limit;
}

std::string why_unreachable_by_proxy(std::string_view said, Security security, Shown shown) {
  constexpr std::string_view refusal = "HTTP proxy returned response code ";
  if (const std::size_t at = said.find(refusal); at != std::string_view::npos) {
    return "the proxy returned status " + std::string(said.substr(at + refusal.size(), 3));
  }
  const std::string_view known = find(said, of_the_network);
  if (known.empty()) return why_unreachable(said, security, shown);
  // Without the advice, which is about a node.
  return "the proxy is unreachable: " + std::string(known.substr(0, known.find(':')));
}

}  // namespace aspen::client
