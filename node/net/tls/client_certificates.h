// What a client shows and whom it trusts, out of files in any form that parse_pem() takes: of
// aspenctl (--cacert, --cert, --key) and of the operator (kubeconfig). gRPC and others read the
// result without trouble, whatever the files looked like.
//
// Any thread.
#pragma once

#include <string>
#include <vector>

#include "node/base/time.h"
#include "node/net/tls/own_chain.h"

namespace aspen::net::tls {

struct ClientPaths {
  std::string ca;    // of --cacert; empty: none
  std::string cert;  // of --cert; empty: none
  std::string key;   // of --key; empty: it is in the file of --cert
};

struct ClientCertificates {
  std::string ca;    // PEM, as OpenSSL writes it; empty: none was given
  std::string cert;  // the own one, then those above it
  std::string key;
  // Why a server may refuse the own certificate, with its file's name: it has expired, or is not
  // for clients. One that asks for none does not mind, so it is worth a word beside a failure only.
  std::vector<std::string> doubts;
};

// Reads the files; blocks on them. Possible errors: those of read_certificate_file(), and
// invalid_argument (no certificate or key in it, an encrypted key, they do not belong together, a
// key that TLS refuses), failed_precondition (every CA has expired). The text is a whole sentence:
// "--key me.key: the private key is encrypted: ...".
[[nodiscard]] Checked<ClientCertificates> load_client_certificates(const ClientPaths& paths,
                                                                   WallTime now);

// Empty contents are absent ones.
struct ClientContents {
  NamedContent ca;
  NamedContent cert;
  NamedContent key;
};
// The same of what was read already. Possible errors: those above without the file's.
[[nodiscard]] Checked<ClientCertificates> parse_client_certificates(const ClientContents& contents,
                                                                    WallTime now);

}  // namespace aspen::net::tls
