#include "node/net/http/client_info.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <string>
#include <utility>

#include "node/net/tcp/address.h"
#include "node/net/tls/openssl.h"
#include "node/net/tls/policy.h"

namespace aspen::net::http {
namespace {

using NamesPtr = std::unique_ptr<GENERAL_NAMES, tls::FreedBy<&::GENERAL_NAMES_free>>;

std::string text_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(::ASN1_STRING_length(text))};
}

std::string address_of(const ASN1_OCTET_STRING* bytes) {
  char text[INET6_ADDRSTRLEN] = "";
  const int family = ::ASN1_STRING_length(bytes) == sizeof(in_addr) ? AF_INET : AF_INET6;
  if (family == AF_INET6 && ::ASN1_STRING_length(bytes) != sizeof(in6_addr)) return {};
  ::inet_ntop(family, ::ASN1_STRING_get0_data(bytes), text, sizeof(text));
  return text;
}

// Empty for kinds that name no client.
std::string name_of(const GENERAL_NAME* name) {
  int kind = 0;
  const void* value = ::GENERAL_NAME_get0_value(name, &kind);
  switch (kind) {
    case GEN_DNS:
    case GEN_URI:
    case GEN_EMAIL:
      return text_of(static_cast<const ASN1_STRING*>(value));
    case GEN_IPADD:
      return address_of(static_cast<const ASN1_OCTET_STRING*>(value));
    default:
      return {};
  }
}

std::optional<CertificateNames> names_of(const tls::CertificatePtr& certificate) {
  if (certificate == nullptr) return std::nullopt;
  CertificateNames names;
  names.common_name = tls::common_name_of(certificate.get());
  const NamesPtr others(static_cast<GENERAL_NAMES*>(
      ::X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; others != nullptr && i < sk_GENERAL_NAME_num(others.get()); ++i) {
    std::string name = name_of(sk_GENERAL_NAME_value(others.get(), i));
    if (!name.empty()) names.other_names.push_back(std::move(name));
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
