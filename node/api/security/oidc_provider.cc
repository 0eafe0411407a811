#include "node/api/security/oidc_provider.h"

#include <curl/curl.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/base/limits.h"
#include "node/platform/json/json_text.h"
#include "node/platform/posix/written_file.h"

namespace aspen::security {
namespace {

using Text = tl::expected<std::string, std::string>;

constexpr std::size_t document_bytes_max = 1024 * 1024;
constexpr long fetch_timeout_ms = 2500;
constexpr int redirects_max = 5;
constexpr Duration refresh_interval = std::chrono::minutes(5);
// Tokens with made-up key ids must not flood the issuer.
constexpr Duration fetch_interval_min = std::chrono::seconds(1);
constexpr Duration retry_interval = std::chrono::seconds(10);
constexpr std::size_t verified_max = 16'384;
constexpr const char* service_account = "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr const char* discovery_path = "/.well-known/openid-configuration";

struct Endpoint {
  std::string ca{};  // PEM; empty: the system's trust store
  // Only URLs of the Kubernetes API server get the pod's token and CA, and they bypass proxies.
  std::string api_server{};
  std::string pod_token{};
  std::string pod_ca{};
};

Text read_file(const std::string& path) {
  return platform::posix::read_written_text(path, document_bytes_max)
      .map_error([&path](const Error& error) { return path + ": " + error.what; });
}

Text read_ca(const std::string& path) {
  if (path.empty()) return {};
  Text pem = read_file(path);
  if (!pem) return pem;
  const std::shared_ptr<BIO> in(::BIO_new_mem_buf(pem->c_str(), -1), ::BIO_free_all);
  const std::shared_ptr<X509> first(::PEM_read_bio_X509_AUX(in.get(), nullptr, nullptr, nullptr),
                                    ::X509_free);
  ::ERR_clear_error();
  if (first == nullptr) return tl::unexpected(path + ": expected certificates in PEM format");
  return pem;
}

bool is_url(const std::string& location) {
  return location.find("://") != std::string::npos;
}

// An attacker who replaces the keys in transit can log in as any user, so HTTP is for loopback.
bool is_secure(const std::string& url) {
  const std::string authority = url.substr(0, url.find('/', sizeof("http://")));
  const bool loopback =
      authority.find('@') == std::string::npos &&
      (url.starts_with("http://127.0.0.1:") || url.starts_with("http://localhost:"));
  return url.starts_with("https://") || loopback;
}

std::size_t append_body(char* bytes, std::size_t /*one*/, std::size_t count, void* body) {
  std::string& text = *static_cast<std::string*>(body);
  if (text.size() + count > document_bytes_max) return 0;
  text.append(bytes, count);
  return count;
}

Text http_get(const std::string& url, const Endpoint& endpoint, int redirects = 0) {
  if (!is_secure(url)) return tl::unexpected(url + ": expected an https:// URL");
  const std::unique_ptr<CURL, void (*)(CURL*)> handle(::curl_easy_init(), ::curl_easy_cleanup);
  CURL* const curl = handle.get();
  if (curl == nullptr) return tl::unexpected(url + ": cannot initialize libcurl");
  std::string body;
  ::curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  ::curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  ::curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, fetch_timeout_ms);
  ::curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, append_body);
  ::curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
  // Web application firewalls block requests without one.
  ::curl_easy_setopt(curl, CURLOPT_USERAGENT, "aspen-node");
  const bool in_cluster =
      !endpoint.api_server.empty() && url.starts_with(endpoint.api_server + "/");
  std::string ca = in_cluster ? endpoint.pod_ca + "\n" + endpoint.ca : endpoint.ca;
  if (!ca.empty()) {
    curl_blob bundle{ca.data(), ca.size(), CURL_BLOB_COPY};
    ::curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &bundle);
    // libcurl has defaults for both, which would keep the public CAs trusted.
    ::curl_easy_setopt(curl, CURLOPT_CAINFO, nullptr);
    ::curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
  }
  if (in_cluster) {
    ::curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    ::curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, endpoint.pod_token.c_str());
  }
  if (in_cluster || url.starts_with("http:")) {
    ::curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  }
  const CURLcode result = ::curl_easy_perform(curl);
  if (result != CURLE_OK) return tl::unexpected(url + ": " + ::curl_easy_strerror(result));
  long status = 0;
  ::curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  if (status == 200) return body;
  const char* target = nullptr;
  ::curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &target);
  if (target == nullptr) return tl::unexpected(url + ": HTTP status " + std::to_string(status));
  if (redirects == redirects_max) return tl::unexpected(url + ": too many redirects");
  const std::string next = target;
  if (url.starts_with("https:") && !next.starts_with("https:")) {
    return tl::unexpected(url + ": it redirects to " + next + ": expected an https:// URL");
  }
  return http_get(next, endpoint, redirects + 1);
}

struct Discovery {
  std::string issuer;
  std::string jwks;
};

tl::expected<Discovery, std::string> discover(std::string base, const Endpoint& endpoint) {
  if (base.ends_with('/')) base.pop_back();
  const Text text = http_get(base + discovery_path, endpoint);
  if (!text) return tl::unexpected(text.error());
  const auto document = platform::parse_json(*text);
  const auto issuer = document.find("issuer");
  const auto jwks = document.find("jwks_uri");
  if (issuer == document.end() || !issuer->is_string() || jwks == document.end() ||
      !jwks->is_string() || !is_secure(jwks->get<std::string>())) {
    return tl::unexpected(base + discovery_path + ": expected an issuer and an https jwks_uri");
  }
  return Discovery{issuer->get<std::string>(), jwks->get<std::string>()};
}

// The discovery document names an address for outsiders, which a pod may not reach.
tl::expected<Discovery, std::string> discover_kubernetes(Endpoint& endpoint) {
  const char* const host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* const port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr) {
    return tl::unexpected<std::string>(
        "KUBERNETES_SERVICE_HOST is not set: the node does not run in a pod");
  }
  const Text token = read_file(std::string(service_account) + "/token");
  if (!token) return tl::unexpected(token.error());
  const Text ca = read_ca(std::string(service_account) + "/ca.crt");
  if (!ca && endpoint.ca.empty()) return tl::unexpected(ca.error());
  const std::string name = host;
  const std::string base =
      "https://" + (name.find(':') == std::string::npos ? name : "[" + name + "]") + ":" + port;
  endpoint = {endpoint.ca, base, token->substr(0, token->find('\n')), ca.value_or("")};
  return discover(base, endpoint).map([&base](const Discovery& found) {
    return Discovery{found.issuer, base + "/openid/v1/jwks"};
  });
}

}  // namespace

class OidcProvider::Refresher final : public platform::posix::PeriodicTask {
 public:
  explicit Refresher(OidcProvider& owner) : owner_(owner) {}
  void on_tick() override {
    const Duration interval = owner_.last_error_.empty() ? refresh_interval : retry_interval;
    if (owner_.clock_.now() - owner_.fetched_at_ >= interval) owner_.start_fetch();
  }

 private:
  OidcProvider& owner_;
};

std::optional<std::string> OidcProvider::Options::fault() const {
  const std::string expected =
      ": expected an https:// URL; http:// works only for 127.0.0.1:PORT and localhost:PORT";
  if (jwks.empty() && rules.issuer != kubernetes_issuer && !is_secure(rules.issuer)) {
    return "--oidc-issuer " + rules.issuer + expected;
  }
  if (is_url(jwks) && !is_secure(jwks)) return "--oidc-jwks " + jwks + expected;
  if (const Text ca = read_ca(ca_file); !ca) return "--oidc-ca " + ca.error();
  return std::nullopt;
}

OidcProvider::OidcProvider(Options options, const Clock& clock, LogSink& log)
    : options_(std::move(options)),
      clock_(clock),
      log_(log),
      rules_(options_.rules),
      refresher_(std::make_shared<Refresher>(*this)),
      fetcher_(std::make_unique<platform::posix::BackgroundThread>("oidc-keys")),
      verifier_(std::make_unique<platform::posix::BackgroundThread>("oidc")) {
  verifier_->run([this] { start_fetch(); });
  verifier_->add(refresher_);
}

// Each thread gives the other work, so the verifier first stops doing that.
OidcProvider::~OidcProvider() {
  std::promise<std::unique_ptr<platform::posix::BackgroundThread>> taken;
  verifier_->run([&] { taken.set_value(std::move(fetcher_)); });
  taken.get_future().get().reset();
  verifier_.reset();
}

void OidcProvider::verify(std::string token, std::function<void(Result<pipeline::Login>&&)> done) {
  if (waiting_.fetch_add(1) >= limits::logins_waiting_max) {
    waiting_.fetch_sub(1);
    return done(fail(Code::overloaded, "etcdserver: too many requests"));
  }
  verifier_->run([this, waiting = Waiting{std::move(token), std::move(done)}]() mutable {
    check(std::move(waiting), true);
  });
}

void OidcProvider::check(Waiting&& waiting, bool may_fetch) {
  const crypto::Digest digest = crypto::sha256(waiting.token);
  const auto known = verified_.find(digest);
  Result<pipeline::Login> login =
      fail(Code::unavailable,
           "etcdserver: cannot fetch the keys of the OIDC issuer: see the node's log");
  if (known != verified_.end()) {
    login = known->second;  // the pipeline checks its expiry
  } else if (keys_) {
    login = verify_oidc_token(waiting.token, *keys_, rules_, clock_.wall());
  }
  const bool lacks_key = !login && (!keys_ || login.error() == unknown_key);
  if (lacks_key && may_fetch && (fetching_ || clock_.now() - fetched_at_ >= fetch_interval_min)) {
    parked_.push_back(std::move(waiting));
    return start_fetch();
  }
  if (verified_.size() >= verified_max) verified_.clear();
  if (login) login->issuer_keys = keys_lifetime_;
  if (login) verified_.emplace(digest, *login);
  waiting_.fetch_sub(1);
  waiting.done(std::move(login));
}

void OidcProvider::start_fetch() {
  if (fetcher_ == nullptr || std::exchange(fetching_, true)) return;
  fetcher_->run([this] {
    verifier_->run([this, fetched = fetch()]() mutable { on_fetched(std::move(fetched)); });
  });
}

void OidcProvider::on_fetched(Fetched&& fetched) {
  fetching_ = false;
  fetched_at_ = clock_.now();
  std::string error = fetched ? std::string() : fetched.error();
  if (fetched && fetched->keys.empty())
    error = "its key set has no usable key: all tokens are refused";
  if (std::exchange(last_error_, error) != error && !error.empty()) {
    log_.warn("auth", "cannot fetch the keys of the OIDC issuer", {{"error", error}});
  }
  if (fetched) {
    rules_.issuer = std::move(fetched->issuer);
    keys_ = std::move(fetched->keys);
    keys_lifetime_ = std::make_shared<char>();
    verified_.clear();
  }
  for (Waiting& waiting : std::exchange(parked_, {})) check(std::move(waiting), false);
}

OidcProvider::Fetched OidcProvider::fetch() const {
  const std::string& issuer = options_.rules.issuer;
  const Text ca = read_ca(options_.ca_file);
  if (!ca) return tl::unexpected(ca.error());
  Endpoint endpoint{*ca};
  tl::expected<Discovery, std::string> found = Discovery{issuer, options_.jwks};
  if (issuer == kubernetes_issuer) {
    found = discover_kubernetes(endpoint);
  } else if (options_.jwks.empty()) {
    found = discover(issuer, endpoint);
    if (found && found->issuer != issuer) {
      return tl::unexpected(issuer + discovery_path + ": it names the issuer " + found->issuer);
    }
  }
  if (!found) return tl::unexpected(found.error());
  const std::string& jwks = options_.jwks.empty() ? found->jwks : options_.jwks;
  const Text text = is_url(jwks) ? http_get(jwks, endpoint) : read_file(jwks);
  if (!text) return tl::unexpected(text.error());
  Result<std::vector<JwtKey>> keys = parse_jwks(*text);
  if (!keys) return tl::unexpected(jwks + ": " + keys.error().what);
  return IssuerKeys{found->issuer, std::move(*keys)};
}

}  // namespace aspen::security
