// Makes OpenSSL enforce a TlsPolicy and certificate revocation lists, for the client port and for
// links between nodes.
//
// Any thread; nothing blocks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/net/tls/openssl.h"
#include "node/port/certificates.h"

namespace aspen::net::tls {

// For TlsPolicy::cipher_list, from the names that etcd's --cipher-suites takes. As in Go, their
// order means nothing, and the suites of TLS 1.3 cannot be turned off.
// Possible errors: invalid_argument (detail: the index of the unknown name).
[[nodiscard]] Result<std::string> openssl_cipher_list(const std::vector<std::string>& go_names);

// Sets the client port's versions and cipher suites. False if no version is left.
[[nodiscard]] bool restrict_protocol(SSL_CTX* context, const TlsPolicy& policy);

// As in Go, each certificate becomes a trust anchor, whether or not it is a root; its issuer does
// not. gRPC and libcurl follow the same rule by themselves. False if OpenSSL refuses one.
[[nodiscard]] bool add_trust_anchors(SSL_CTX* context, const Chain& anchors);
// OpenSSL lets any anchor issue without CA:TRUE, which Go does not. Only a root keeps that right.
[[nodiscard]] bool may_issue(X509* anchor);

// The context's verification also refuses a revoked certificate (X509_V_ERR_CERT_REVOKED) and one
// without an allowed name (X509_V_ERR_CERT_REJECTED). As in etcd, a list is trusted like the CA
// bundle: its signature and its dates are not checked. False if the lists are malformed.
[[nodiscard]] bool restrict_peers(SSL_CTX* context, const Certificates& certificates);

// Whether the context's lists would refuse the handshake of this connection, which an earlier
// context may have verified.
[[nodiscard]] bool revokes(const SSL_CTX* context, const SSL* connection);
// The same for the chain that the other side of a connection has presented.
[[nodiscard]] bool revokes(const SSL_CTX* context, const Chain& presented);

// False if the context accepts any certificate, whose names then prove nothing.
[[nodiscard]] bool verifies_peers(const SSL_CTX* context);

// As Go, and so etcd, reads it: the subject's last common name, in UTF-8. Empty if there is none.
[[nodiscard]] std::string common_name_of(const X509* certificate);

// By subject alternative names alone; a wildcard stands for one label.
[[nodiscard]] bool is_for_host(X509* certificate, std::string_view name);

}  // namespace aspen::net::tls
