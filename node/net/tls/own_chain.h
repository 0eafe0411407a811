// A certificate with its key and those above it, picked from the files that hold them: which
// certificate is the own one is said by the key, not by the order.
//
// Any thread; nothing blocks.
#pragma once

#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "node/base/error.h"
#include "node/base/time.h"
#include "node/net/tls/openssl.h"

namespace aspen::net::tls {

struct CertificateFault {
  Code code = Code::invalid_argument;
  std::string text;  // the file's name, what is wrong and what is accepted
};

template <class T>
using Checked = tl::expected<T, CertificateFault>;

// A file's content, and what it is called in texts: "--cert me.crt".
struct NamedContent {
  std::string name;
  std::string_view content;
};

struct OwnChain {
  // The own certificate, then all of the file that are above it and have not expired. Others, such
  // as an old root that nobody needs, are left out.
  Chain chain;
  KeyPtr key;
};

// Possible errors: invalid_argument (no certificate, no key, an encrypted key, they do not belong
// together), failed_precondition (the certificate that issued the own one has expired). Whether the
// own one is valid now is not looked at, other than to choose between several.
[[nodiscard]] Checked<OwnChain> pick_own_chain(const NamedContent& certificates,
                                               const NamedContent& key, WallTime now);

// Expired is the answer also for a time that makes no sense.
[[nodiscard]] bool is_past(const ASN1_TIME* at, WallTime now);
// "Sep  9 12:00:00 2030 GMT"
[[nodiscard]] std::string text_of(const ASN1_TIME* at);

[[nodiscard]] tl::unexpected<CertificateFault> fault(Code code, const std::string& where,
                                                     const std::string& what);

}  // namespace aspen::net::tls
