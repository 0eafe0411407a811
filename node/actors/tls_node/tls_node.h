// Mutual TLS 1.3 for the links of a TcpNode. A node accepts another one whose certificate was
// issued by a CA of the bundle and names that node's host or name, so the secret is optional.
// Renewed files are used for new connections without a restart.
#pragma once

#include <memory>
#include <string>

#include "node/actors/tcp_node/tcp_node.h"
#include "node/base/error.h"
#include "node/port/certificates.h"

namespace aspen::net {

// Paths of PEM files.
struct TlsFiles {
  std::string cert = {};  // for server and client authentication
  std::string key = {};
  std::string ca = {};
};

[[nodiscard]] TransportOption mutual_tls(TlsFiles files);

// Reads and checks the files of this node, and watches them. Possible errors, also told on stderr:
// invalid_argument, failed_precondition (expired), not_found, permission_denied.
[[nodiscard]] Result<std::unique_ptr<CertificateSource>> load_certificates(
    const TlsFiles& files, const TcpNodeOptions& node);

}  // namespace aspen::net
