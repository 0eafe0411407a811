#include "node/net/tls/certificate_files.h"

#include <openssl/crypto.h>

#include <utility>

#include "node/base/assert.h"
#include "node/crypto/sha256.h"
#include "node/net/tls/pem.h"
#include "node/net/tls/policy.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::net::tls {

namespace {

constexpr std::string_view component = "tls";
constexpr Duration warn_before_expiry = std::chrono::hours(24);

void forget_key(Certificates* certificates) noexcept {
  ::OPENSSL_cleanse(certificates->key.data(), certificates->key.size());
  std::default_delete<Certificates>()(certificates);
}

std::shared_ptr<Certificates> keep(Certificates certificates) {
  return {std::make_unique<Certificates>(std::move(certificates)).release(), &forget_key};
}

Digest digest_of(const Certificates& certificates) {
  std::string parts;
  for (const std::string* part :
       {&certificates.chain, &certificates.key, &certificates.ca, &certificates.crl}) {
    parts += crypto::view(crypto::sha256(*part));
  }
  return crypto::sha256(parts);
}

std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : " or ") + name;
  return text;
}

std::vector<std::pair<std::string, std::string>> labels(CertificateUse use) {
  return {{"use", std::string(name_of(use))}};
}

// Null if the options can be enforced. None of them may be silently without effect.
const char* unenforceable(const FileCertificates::Options& options) {
  const TlsPolicy& policy = options.policy;
  const bool restricts = !options.crl_file.empty() || !policy.allowed_common_names.empty() ||
                         !policy.allowed_hostnames.empty();
  if (restricts && (options.paths.ca.empty() || policy.unverified)) {
    return "a revocation list, allowed common names and allowed host names need a trusted CA";
  }
  if (options.use != CertificateUse::client_port) return nullptr;
  if (policy.unverified) return "client certificates are always verified";
  const SslContextPtr context(::SSL_CTX_new(::TLS_server_method()));
  ASPEN_ASSERT(context != nullptr);
  if (restrict_protocol(context.get(), policy)) return nullptr;
  return "no TLS version is left: allow TLS 1.3, or TLS 1.2 with one of its cipher suites";
}

}  // namespace

FileCertificates::FileCertificates(Options options, Ports ports)
    : options_(std::move(options)),
      ports_(ports),
      expiry_seconds_(ports.telemetry.gauge({"aspen_certificate_expiry_seconds",
                                             "Expiry time of the certificate in use, or of its CA "
                                             "if that is earlier, in seconds since the Unix epoch.",
                                             labels(options_.use)})),
      reload_failures_(ports.telemetry.counter(
          {"aspen_certificate_reload_failures_total",
           "Total number of certificate reloads that failed and left the old certificate in use.",
           labels(options_.use)})),
      reload_failing_(ports.telemetry.gauge(
          {"aspen_certificate_reload_failing",
           "Whether the current TLS files were refused, so that older ones are in use.",
           labels(options_.use)})) {
  reload_failures_.add(0);
}

Checked<std::unique_ptr<FileCertificates>> FileCertificates::load(Options options, Ports ports) {
  if (const char* wrong = unenforceable(options)) {
    return fault(Code::invalid_argument, std::string(name_of(options.use)) + " TLS", wrong);
  }
  std::unique_ptr<FileCertificates> files(new FileCertificates(std::move(options), ports));
  Read read = files->read();
  if (!read.certificates) return tl::unexpected(read.certificates.error());
  Checked<AcceptedCertificates> accepted = files->accept(**read.certificates);
  if (!accepted && files->options_.tolerant) {
    const std::string why = accepted.error().text;
    files->tolerates_ = true;
    accepted = files->accept(**read.certificates);
    if (accepted) {
      ports.log.warn(component, "clients or peers may reject the certificate", {{"why", why}});
    }
  }
  if (!accepted) return tl::unexpected(accepted.error());
  files->judged_ = files->seen_ = read.digest;
  files->adopt(std::move(*accepted));
  files->warn_of_expiry();
  if (!names_one_of(*files->current_, files->options_.names)) {
    ports.log.warn(
        component, "no SAN matches this node's name or address; clients or peers will reject it",
        {{"file", files->options_.paths.cert}, {"expected", listed(files->options_.names)}});
  }
  files->thread_ =
      std::jthread([raw = files.get()](const std::stop_token& stop) { raw->run(stop); });
  return files;
}

void FileCertificates::run(const std::stop_token& stop) {
  name_this_thread("tls-" + std::string(name_of(options_.use)));
  while (sleep_unless_stopped(stop, options_.poll_interval)) poll();
}

FileCertificates::Read FileCertificates::read() const {
  const std::shared_ptr<Certificates> certificates = keep({});
  certificates->policy = options_.policy;
  struct Part {
    std::string_view flag;
    const std::string& path;
    std::string& text;
  };
  for (const Part& part : {Part{"cert", options_.paths.cert, certificates->chain},
                           Part{"key", options_.paths.key, certificates->key},
                           Part{"ca", options_.paths.ca, certificates->ca},
                           Part{"crl", options_.crl_file, certificates->crl}}) {
    if (part.path.empty()) continue;
    Checked<std::string> text = read_certificate_file(flag_of(options_.use, part.flag), part.path);
    if (!text) {
      const Digest digest = crypto::sha256(text.error().text);
      return {tl::unexpected(std::move(text.error())), digest};
    }
    part.text = std::move(*text);
  }
  const Digest digest = digest_of(*certificates);
  return {certificates, digest};
}

void FileCertificates::adopt(AcceptedCertificates accepted) {
  ASPEN_ASSERT(!accepted.certificates.chain.empty());
  const std::shared_ptr<Certificates> certificates = keep(std::move(accepted.certificates));
  certificates->since = ports_.clock.now();
  expiry_ = std::move(accepted.expiry);
  warned_of_expiry_ = false;
  reload_failing_.set(0);
  expiry_seconds_.set(static_cast<double>(expiry_.at.ns) / 1e9);
  const std::lock_guard lock(current_mutex_);
  current_ = certificates;
}

void FileCertificates::poll() {
  const std::lock_guard lock(poll_mutex_);
  warn_of_expiry();
  Read read = this->read();
  // Files that are being written, one after the other, are left alone until they rest.
  const bool rests = std::exchange(seen_, read.digest) == read.digest;
  const bool again = read.digest == judged_;
  if (!rests || (again && !waits_)) return;
  judged_ = read.digest;
  Checked<AcceptedCertificates> accepted = read.certificates.and_then(
      [this](const std::shared_ptr<Certificates>& certificates) { return judge(*certificates); });
  const std::string use(name_of(options_.use));
  waits_ = !accepted && accepted.error().code == Code::failed_precondition;
  if (!accepted && again) return;
  if (!accepted) {
    reload_failures_.add(1);
    reload_failing_.set(1);
    ports_.log.warn(
        component,
        "certificate reload failed; the old certificate, CAs and revocation lists stay in use",
        {{"use", use}, {"why", accepted.error().text}});
    return;
  }
  adopt(std::move(*accepted));
  ports_.log.info(component, "certificates renewed", {{"use", use}, {"expires", expiry_.text}});
  const std::lock_guard listener_lock(listener_mutex_);
  if (listener_) listener_();
}

Checked<AcceptedCertificates> FileCertificates::accept(const Certificates& read) const {
  if (!options_.crl_file.empty() && parse_crls(read.crl).empty()) {
    const Result<void> blocks = check_pem_blocks(read.crl);
    return fault(Code::invalid_argument, flag_of(options_.use, "crl") + " " + options_.crl_file,
                 blocks ? "expected certificate revocation lists, all in UTF-8 PEM or all in DER: "
                          "a list is truncated, lacks its BEGIN and END lines or is only described "
                          "as text (delete an outdated description), or other text does not begin "
                          "with #"
                        : blocks.error().what);
  }
  auto accepted = (tolerates_ ? check_loadable : check)(read, options_.paths, options_.use,
                                                        ports_.clock.wall());
  if (!accepted) return accepted;
  accepted->certificates.crl = read.crl;
  accepted->certificates.policy = read.policy;
  return accepted;
}

// As at the start, and that it goes on naming this node.
Checked<AcceptedCertificates> FileCertificates::judge(const Certificates& read) const {
  auto accepted = accept(read);
  if (!accepted || names_one_of(accepted->certificates, options_.names)) return accepted;
  if (!names_one_of(*current(), options_.names)) return accepted;
  return fault(Code::invalid_argument, flag_of(options_.use, "cert") + " " + options_.paths.cert,
               "no SAN matches " + listed(options_.names) +
                   ": clients or peers would reject the new certificate");
}

void FileCertificates::warn_of_expiry() {
  if (warned_of_expiry_ || expiry_.at - ports_.clock.wall() > warn_before_expiry) return;
  warned_of_expiry_ = true;
  ports_.log.warn(component, "the certificate in use expires soon or has expired: renew it",
                  {{"use", std::string(name_of(options_.use))},
                   {"file", options_.paths.cert},
                   {"expires", expiry_.text}});
}

std::shared_ptr<const Certificates> FileCertificates::current() const {
  const std::lock_guard lock(current_mutex_);
  return current_;
}

void FileCertificates::set_listener(std::function<void()> renewed) {
  const std::lock_guard lock(listener_mutex_);
  listener_ = std::move(renewed);
}

}  // namespace aspen::net::tls
