// HTTP to the Kubernetes API server, and nothing else: what a request means is said by its users.
// Requests carry paths, so that the same interface serves the real server and a scripted one.
//
// Owner: the assembly; it outlives its users. Thread: any; calls block until answered, until the
// transport's own limit (limits::kube_call_seconds_max), or until stopped.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen {

enum class KubeMethod { get, post, put, patch, remove };

struct KubeRequest {
  KubeMethod method = KubeMethod::get;
  std::string path;  // "/apis/apps/v1/namespaces/default/statefulsets/c"; not encoded
  std::vector<std::pair<std::string, std::string>> query;  // encoded by the transport
  std::string content_type;                                // empty without a body
  std::string body;
  // All that an answer may take, at most limits::kube_call_seconds_max, which 0 means. A stream is
  // bounded by its silence instead.
  Duration timeout{0};
};

struct KubeReply {
  int status = 0;           // HTTP's
  std::string body;         // whole; empty for a stream that was taken line by line
  Duration retry_after{0};  // what the server asked for; 0 if it did not
};

class KubeTransport {
 public:
  virtual ~KubeTransport() = default;

  // Any HTTP status is a reply. The transport reads its token again for each request, and once more
  // on 401. Possible errors: unavailable (certainly not sent: refused, no such host, TLS),
  // timed_out and connection_lost (sent; the outcome is unknown), unauthenticated (no token to be
  // read), cancelled (stopped), overloaded (a body over limits::kube_body_bytes_max).
  [[nodiscard]] virtual Result<KubeReply> send(const KubeRequest& request,
                                               const std::stop_token& stop) = 0;

  // A watch: gives `take` an empty line when the server has accepted it, and then each line of the
  // 200's body as it comes, without its end, at most limits::kube_line_bytes_max long; another
  // status is a reply with its body. Ends with 200 when the server ends the stream properly or
  // `take` gives false. Possible errors: those of send(); timed_out also when nothing came for
  // limits::kube_watch_silence_seconds.
  [[nodiscard]] virtual Result<KubeReply> stream(
      const KubeRequest& request, const std::stop_token& stop,
      const std::function<bool(std::string_view line)>& take) = 0;
};

[[nodiscard]] inline const char* name_of(KubeMethod method) {
  switch (method) {
    case KubeMethod::get:
      return "GET";
    case KubeMethod::post:
      return "POST";
    case KubeMethod::put:
      return "PUT";
    case KubeMethod::patch:
      return "PATCH";
    case KubeMethod::remove:
      return "DELETE";
  }
  ASPEN_UNREACHABLE();
}

}  // namespace aspen
