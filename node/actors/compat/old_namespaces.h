// Programs written for release 0.2 name the network and platform classes aspen::adapter::...
// Only the public headers and forwarding headers include this file.
#pragma once

namespace aspen {

namespace net {}
namespace platform {}

namespace adapter {
using namespace net;       // NOLINT(google-build-using-namespace)
using namespace platform;  // NOLINT(google-build-using-namespace)
}  // namespace adapter

}  // namespace aspen
