// The client's side of TLS for HTTP/2, between buffers. The server's certificate must name the host
// that was dialled.
//
// Owner: a connection. One thread; open() reads files.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/net/tls/client_certificates.h"
#include "node/net/tls/openssl.h"

namespace aspen::net {

class ClientTls {
 public:
  // Possible errors: those of load_client_certificates().
  [[nodiscard]] static Result<std::unique_ptr<ClientTls>> open(const tls::ClientPaths& paths,
                                                               const std::string& host);

  // Both append to their second argument. Possible errors: unauthenticated, connection_lost.
  [[nodiscard]] Result<void> decrypt(std::string_view received, std::string& plain);
  // Takes `plain` once the handshake is complete.
  [[nodiscard]] Result<void> encrypt(std::string& plain, std::string& to_send);

 private:
  [[nodiscard]] Result<void> judge(int result) const;

  tls::SslPtr ssl_;
};

}  // namespace aspen::net
