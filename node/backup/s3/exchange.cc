#include "node/backup/s3/exchange.h"

#include <curl/curl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <pugixml.hpp>
#include <random>
#include <utility>

#include "node/backup/s3/credentials.h"
#include "node/backup/s3/signature.h"
#include "node/base/assert.h"
#include "node/base/backoff.h"
#include "node/base/written_text.h"
#include "node/port/retry.h"

namespace aspen::backup::s3 {
namespace {

constexpr std::chrono::milliseconds first_pause{400};
constexpr std::chrono::milliseconds first_throttled_pause{1000};
constexpr std::chrono::milliseconds pause_max{20'000};
constexpr long connect_limit_s = 10;
// So long nothing may come or go.
constexpr long silence_limit_s = 60;
constexpr std::size_t quoted_bytes_max = 300;

struct FreeList {
  void operator()(curl_slist* list) const noexcept { curl_slist_free_all(list); }
};
using HeaderList = std::unique_ptr<curl_slist, FreeList>;

void add(HeaderList& list, const std::string& header) {
  curl_slist* const longer = curl_slist_append(list.get(), header.c_str());
  ASPEN_ASSERT(longer != nullptr);  // out of memory
  static_cast<void>(list.release());
  list.reset(longer);
}

struct Download {
  std::string& body;
  std::size_t bytes_max;
};

std::size_t take_body(char* data, std::size_t size, std::size_t count, void* into) {
  Download& download = *static_cast<Download*>(into);
  if (download.body.size() + size * count > download.bytes_max) return 0;
  download.body.append(data, size * count);
  return size * count;
}

// libcurl calls this at least once a second; it passes four more arguments.
template <class... Counts>
int cancel_if_stopped(void* stop, Counts...) {
  return static_cast<const std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) noexcept {
  return std::ranges::find(words, word) != words.end();
}

bool is_throttled(const Answer& answer) noexcept {
  return answer.status == 429 ||
         is_one_of(answer.word, {"SlowDown", "Throttling", "ThrottlingException",
                                 "ThrottledException", "RequestThrottled", "RequestLimitExceeded",
                                 "TooManyRequestsException", "BandwidthLimitExceeded"});
}

// A bad certificate or URL stays bad.
bool is_network_error(CURLcode code) noexcept {
  constexpr std::array permanent{CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CACERT_BADFILE,
                                 CURLE_UNSUPPORTED_PROTOCOL,     CURLE_URL_MALFORMAT,
                                 CURLE_BAD_FUNCTION_ARGUMENT,    CURLE_WRITE_ERROR,
                                 CURLE_ABORTED_BY_CALLBACK,      CURLE_OUT_OF_MEMORY};
  return std::ranges::find(permanent, code) == permanent.end();
}

std::string describe(CURLcode code, const char* detail) {
  if (code == CURLE_ABORTED_BY_CALLBACK) return "interrupted";
  if (code == CURLE_WRITE_ERROR) return "the server's response is too large";
  std::string text = detail[0] != '\0' ? detail : curl_easy_strerror(code);
  if (code == CURLE_PEER_FAILED_VERIFICATION) text += " (for a private CA, set AWS_CA_BUNDLE)";
  return text;
}

// What the server says against the request. It has no words where a head was asked for.
void read_error(Answer& answer) {
  pugi::xml_document document;
  const bool parsed = document.load_buffer(answer.body.data(), answer.body.size());
  // STS wraps the error.
  const pugi::xml_node wrapper = document.child("ErrorResponse");
  const pugi::xml_node error =
      parsed ? (wrapper ? wrapper : document.root()).child("Error") : pugi::xml_node();
  const bool good = answer.status >= 200 && answer.status < 300;
  if (good && !error) return;
  answer.word = error.child_value("Code");
  answer.trouble = std::string("the server returned ") +
                   (answer.word.empty() ? std::to_string(answer.status) : answer.word);
  std::string_view message = error.child_value("Message");
  // Container endpoints explain an error in plain text or JSON.
  if (!parsed && answer.body.size() <= quoted_bytes_max && is_readable(answer.body)) {
    message = without_trailing_blanks(answer.body);
  }
  if (!message.empty()) answer.trouble.append(": ").append(message);
}

}  // namespace

bool is_transient(const Answer& answer) noexcept {
  if (answer.trouble.empty()) return false;
  if (answer.status == 0) return answer.network_error;
  // An answer of 200 may hold an error that came up while the server was at it.
  if (answer.status == 200 || answer.status == 408 || is_throttled(answer)) return true;
  if (answer.status >= 500) return answer.status != 501;  // Not Implemented
  return is_one_of(
      answer.word,
      {"RequestTimeout", "RequestTimeoutException", "PriorRequestNotComplete", "OperationAborted",
       "IDPCommunicationError", "IncompleteBody", "BadDigest", "XAmzContentSHA256Mismatch"});
}

bool rejects_credentials(const Answer& answer) noexcept {
  return is_one_of(answer.word,
                   {"ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired", "InvalidToken",
                    "InvalidTokenId", "InvalidAccessKeyId", "SignatureDoesNotMatch"});
}

std::chrono::milliseconds retry_pause(const Answer& answer, int attempt, double jitter) noexcept {
  using std::chrono::milliseconds;
  ASPEN_ASSERT(attempt >= 1);
  const milliseconds first = is_throttled(answer) ? first_throttled_pause : first_pause;
  const auto longest = std::chrono::duration_cast<milliseconds>(
      BackoffOptions{first, pause_max}.ceiling(static_cast<std::uint64_t>(attempt - 1)));
  const auto drawn = std::chrono::duration_cast<milliseconds>(longest * (1 + jitter) / 2);
  const milliseconds asked =
      std::min(answer.retry_after, std::chrono::seconds(pause_max / std::chrono::seconds(1)));
  return std::max(drawn, asked);
}

struct Exchange::Transfer {
  Transfer() : handle(curl_easy_init()) { ASPEN_ASSERT(handle != nullptr); }
  ~Transfer() { curl_easy_cleanup(handle); }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // Keeps the connections.
  void reset(const Access& access) {
    curl_easy_reset(handle);
    refused = CURLE_OK;
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, connect_limit_s);
    set(CURLOPT_TIMEOUT, access.attempt_limit_s);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, silence_limit_s);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, static_cast<curl_xferinfo_callback>(cancel_if_stopped));
    set(CURLOPT_XFERINFODATA, &access.stop);
    if (!access.ca_file.empty()) return set(CURLOPT_CAINFO, access.ca_file.c_str());
    find_system_cas();
  }
  // libcurl knows the CA bundle of the distribution that built it. The tarball runs on others too.
  void find_system_cas() {
    const char* known = nullptr;
    if (curl_easy_getinfo(handle, CURLINFO_CAINFO, &known) != CURLE_OK) return;
    if (known == nullptr || ::access(known, R_OK) == 0) return;
    for (const char* bundle :
         {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
      if (::access(bundle, R_OK) == 0) return set(CURLOPT_CAINFO, bundle);
    }
  }
  template <class Value>
  void set(CURLoption option, Value value) {
    const CURLcode done = curl_easy_setopt(handle, option, value);
    if (done != CURLE_OK) refused = done;
  }
  template <class Value>
  [[nodiscard]] Value get(CURLINFO what) const {
    Value value{};
    const CURLcode done = curl_easy_getinfo(handle, what, &value);
    ASPEN_ASSERT(done == CURLE_OK);
    return value;
  }
  [[nodiscard]] std::string header(const char* name) const {
    curl_header* found = nullptr;
    if (curl_easy_header(handle, name, 0, CURLH_HEADER, -1, &found) != CURLHE_OK) return {};
    return std::string(without_trailing_blanks(found->value));
  }

  CURL* const handle;
  CURLcode refused = CURLE_OK;  // libcurl refuses an option whose text is too long
};

Exchange::Exchange(Access access)
    : access_(std::move(access)), transfer_(std::make_unique<Transfer>()) {}

Exchange::~Exchange() = default;

Answer Exchange::send(const Request& request) {
  const auto call = [&] {
    return access_.credentials ? send_signed(request) : send_once(request, nullptr);
  };
  return retry(
      access_.stop, call, [this](const Answer& answer, int attempt) -> std::optional<Duration> {
        if (attempt >= access_.attempts_max || !is_transient(answer)) return std::nullopt;
        std::random_device entropy;
        return retry_pause(answer, attempt, std::uniform_real_distribution<double>()(entropy));
      });
}

Answer Exchange::send_signed(const Request& request) {
  CredentialProvider& provider = *access_.credentials;
  Answer answer;
  const auto credentials = provider.get(access_);
  if (!credentials) {
    answer.trouble = credentials.error();
    return answer;
  }
  answer = send_once(request, &*credentials);
  // The response to a HEAD has no error code; ExpiredToken has status 400.
  const bool rejected =
      rejects_credentials(answer) || (request.method == "HEAD" && answer.status == 400);
  if (!rejected || !provider.renewable()) return answer;
  provider.invalidate();
  const auto renewed = provider.get(access_);
  if (!renewed) answer.trouble += "; " + renewed.error();
  if (!renewed || *renewed == *credentials) return answer;
  return send_once(request, &*renewed);
}

Answer Exchange::send_once(const Request& request, const Credentials* credentials) {
  Transfer& t = *transfer_;
  t.reset(access_);
  HeaderList headers;
  if (credentials != nullptr) {
    const UnixSeconds now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
    for (const auto& header : signature_headers(request, *credentials, access_.region, now)) {
      add(headers, header);
    }
  }
  for (const std::string& header : request.headers) add(headers, header);
  const std::string url = request.query.empty() ? request.url : request.url + "?" + request.query;
  Answer answer;
  Download download{answer.body, request.answer_bytes_max};
  std::array<char, CURL_ERROR_SIZE> words{};
  t.set(CURLOPT_URL, url.c_str());
  t.set(CURLOPT_HTTPHEADER, headers.get());
  t.set(CURLOPT_ERRORBUFFER, words.data());
  t.set(CURLOPT_WRITEFUNCTION, take_body);
  t.set(CURLOPT_WRITEDATA, &download);
  t.set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.direct) t.set(CURLOPT_PROXY, "");
  if (request.method == "HEAD") t.set(CURLOPT_NOBODY, 1L);
  // With POSTFIELDS, libcurl adds an unsigned Content-Type to a request that has none. Ceph
  // rejects such a request, so a DELETE must not have them.
  if (request.method == "PUT" || request.method == "POST") {
    t.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    t.set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
  CURLcode done = access_.stop.stop_requested() ? CURLE_ABORTED_BY_CALLBACK : t.refused;
  if (done == CURLE_OK) done = curl_easy_perform(t.handle);
  t.set(CURLOPT_ERRORBUFFER, static_cast<char*>(nullptr));
  if (done != CURLE_OK) {
    answer.trouble = describe(done, words.data());
    answer.network_error = is_network_error(done);
    return answer;
  }
  answer.status = static_cast<int>(t.get<long>(CURLINFO_RESPONSE_CODE));
  answer.etag = t.header("ETag");
  answer.retry_after =
      std::chrono::seconds(std::max<curl_off_t>(t.get<curl_off_t>(CURLINFO_RETRY_AFTER), 0));
  const auto length = t.get<curl_off_t>(CURLINFO_CONTENT_LENGTH_DOWNLOAD_T);
  answer.length_bytes = length > 0 ? static_cast<std::uint64_t>(length) : 0;
  const bool is_content = answer.status == 206;
  if (!is_content) read_error(answer);
  const std::string region = t.header("x-amz-bucket-region");
  if ((answer.status == 301 || answer.status == 400) && !region.empty() &&
      region != access_.region) {
    answer.trouble += " (the bucket is in another region: set AWS_REGION=" + region + ")";
  }
  return answer;
}

}  // namespace aspen::backup::s3
