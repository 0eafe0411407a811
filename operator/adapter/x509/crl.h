// Certificate revocation lists, and the texts by which the operator remembers their entries.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/net/tls/pem.h"

namespace aspen::adapter::x509 {

[[nodiscard]] std::string serial_of(const X509* certificate);
[[nodiscard]] std::string encode_name(const X509_NAME* name);

// Not signed yet, and valid from `from` to `until` in Unix seconds. Malformed serial numbers are
// left out. Null if `issuer` is not from encode_name().
[[nodiscard]] net::tls::CrlPtr make_crl(const std::string& issuer,
                                        const std::vector<std::string>& serials, std::int64_t from,
                                        std::int64_t until);

}  // namespace aspen::adapter::x509
