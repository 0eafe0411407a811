// Reads and checks a certificate, its key and a CA bundle before they are used: what is wrong is
// said here, with the file's name and what is accepted, and not by a handshake that fails later.
//
// Any thread; check() blocks on nothing, read_certificate_file() on the file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/net/tls/own_chain.h"
#include "node/port/certificates.h"

namespace aspen::net::tls {

// client_port: a server's certificate; the CA bundle may be left out, and then clients need none.
// peer: both ends show certificates of the bundle's CAs, as server and as client.
// peer_server, peer_client: of a node that has one certificate for each of these roles.
enum class CertificateUse : std::uint8_t { client_port, peer, peer_server, peer_client };

struct CertificatePaths {
  std::string cert;
  std::string key;
  std::string ca;  // empty: none
};

// "client", "peer" or "peer-client".
[[nodiscard]] std::string_view name_of(CertificateUse use);
// Such as "--peer-tls-cert".
[[nodiscard]] std::string flag_of(CertificateUse use, std::string_view part);

struct Expiry {
  WallTime at;       // of the first to expire of the own certificate and those above it
  std::string text;  // "Sep  9 12:00:00 2030 GMT"
};

struct AcceptedCertificates {
  Certificates certificates;  // as others can use them, whatever the files looked like
  Expiry expiry;
};

// `files`: what the files hold, as parse_pem() takes it. What is accepted works: it was tried.
// Possible errors: invalid_argument (no certificate or key in it, an encrypted key, key and
// certificate do not fit, no name of a host, the wrong use, another issuer than the bundle's, a
// weak key or signature), failed_precondition (expired, or not valid yet).
[[nodiscard]] Checked<AcceptedCertificates> check(const Certificates& files,
                                                  const CertificatePaths& paths, CertificateUse use,
                                                  WallTime now);

// Like check(), but accepts any names, key usage and issuer: the other side judges those.
[[nodiscard]] Checked<AcceptedCertificates> check_loadable(const Certificates& files,
                                                           const CertificatePaths& paths,
                                                           CertificateUse use, WallTime now);

// Whether it has a DNS or IP subject alternative name.
[[nodiscard]] bool names_a_host(X509* certificate);

// Whether the own certificate is for one of `names`, hosts or names of nodes. None given: true.
[[nodiscard]] bool names_one_of(const Certificates& certificates,
                                const std::vector<std::string>& names);

// `name`: such as a flag. Possible errors: those of platform::posix::read_written_bytes(),
// invalid_argument (empty).
[[nodiscard]] Checked<std::string> read_certificate_file(const std::string& name,
                                                         const std::string& path);

}  // namespace aspen::net::tls
