// AWS Signature Version 4 for S3 requests. Pure.
//
// libcurl can sign too, but its releases canonicalize paths and queries differently, and 8.14
// refuses to sign a path that it may not normalize. S3 keys may contain "." and ".." segments.
#pragma once

#include <string>
#include <vector>

#include "node/backup/s3/credentials.h"
#include "node/backup/s3/exchange.h"
#include "node/base/timestamp.h"

namespace aspen::backup::s3 {

// The headers to send in addition to the request's own, as "name: value", with Authorization
// last. The signature covers all of them, the body, and the path and query exactly as given.
[[nodiscard]] std::vector<std::string> signature_headers(const Request& request,
                                                         const Credentials& credentials,
                                                         const std::string& region,
                                                         UnixSeconds now);

}  // namespace aspen::backup::s3
