#include "node/net/http/client_info.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <string>
#include <utility>

#include "node/net/tcp/address.h"
#include "node/net/tls/openssl.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"

namespace aspen::net::http {
namespace {

std::optional<CertificateNames> names_of(const tls::CertificatePtr& certificate) {
  if (certificate == nullptr) return std::nullopt;
  CertificateNames names;
  names.common_name = tls::common_name_of(certificate.get());
  for (tls::AlternativeName& name : tls::alternative_names(certificate.get())) {
    if (!name.text.empty()) names.other_names.push_back(std::move(name.text));
  }
  if (names.common_name.empty() && names.other_names.empty()) return std::nullopt;
  return names;
}

bool accepted_at(int socket, std::string_view path) {
  sockaddr_un own{};
  socklen_t size_bytes = sizeof(own) - 1;  // the path keeps its terminator
  return !path.empty() &&
         ::getsockname(socket, reinterpret_cast<sockaddr*>(&own), &size_bytes) == 0 &&
         path == static_cast<const char*>(own.sun_path);
}

}  // namespace

ClientInfo client_info(int socket, const SSL* ssl, std::string_view control_socket) {
  tcp::SocketAddress address;
  address.size_bytes = sizeof(address.storage);
  const bool known = ::getpeername(socket, address.get(), &address.size_bytes) == 0;
  const bool local = known && address.family() == AF_UNIX;
  const bool control = local && accepted_at(socket, control_socket);
  std::string text = "unknown";
  if (local) text = control ? "control socket" : "unix socket";
  if (known && !local) text = to_text(address);
  const tls::CertificatePtr certificate(ssl == nullptr ? nullptr
                                                       : ::SSL_get1_peer_certificate(ssl));
  const bool asked = ssl != nullptr && (::SSL_get_verify_mode(ssl) & SSL_VERIFY_PEER) != 0;
  return {std::move(text), control, names_of(certificate), asked && certificate == nullptr};
}

}  // namespace aspen::net::http
