#include "node/net/tls/self_signed.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <ctime>
#include <memory>
#include <string_view>

#include "node/base/assert.h"
#include "node/net/tls/certificate_check.h"
#include "node/net/tls/pem.h"

namespace aspen::net::tls {
namespace {

bool is_usable_pair(const std::string& cert_file, const std::string& key_file) {
  const Certificates files{read_certificate_file("", cert_file).value_or(""),
                           read_certificate_file("", key_file).value_or(""), ""};
  const WallTime now{std::time(nullptr) * ns_per_second};
  return check(files, {cert_file, key_file, ""}, CertificateUse::client_port, now).has_value();
}

void add_host_names(X509* certificate, const std::vector<std::string>& hosts) {
  const std::unique_ptr<GENERAL_NAMES, FreedBy<&::GENERAL_NAMES_free>> names(::GENERAL_NAMES_new());
  const auto add = [&names](int kind, const std::string& host) {
    GENERAL_NAME* name = ::a2i_GENERAL_NAME(nullptr, nullptr, nullptr, kind, host.c_str(), 0);
    ::ERR_clear_error();
    return name != nullptr && sk_GENERAL_NAME_push(names.get(), name) > 0;
  };
  bool named = false;
  for (const std::string& written : hosts) {
    const bool bracketed = written.starts_with('[') && written.ends_with(']');
    const std::string host = bracketed ? written.substr(1, written.size() - 2) : written;
    if (!host.empty() && (add(GEN_IPADD, host) || add(GEN_DNS, host))) named = true;
  }
  if (!named) add(GEN_DNS, "localhost");
  const int added = ::X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, 0);
  ASPEN_ASSERT(added == 1);
}

CertificatePtr sign_own(EVP_PKEY* key, const std::vector<std::string>& hosts, int years) {
  CertificatePtr made(::X509_new());
  X509* certificate = made.get();
  const std::unique_ptr<BIGNUM, FreedBy<&::BN_free>> serial(::BN_new());
  const int drawn = ::BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY);
  ASPEN_ASSERT(certificate != nullptr && drawn == 1);
  ::X509_set_version(certificate, X509_VERSION_3);
  ::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate));
  ::X509_gmtime_adj(::X509_getm_notBefore(certificate), -3600);  // clocks differ
  ::X509_time_adj_ex(::X509_getm_notAfter(certificate), years * 365, 0, nullptr);
  X509_NAME* name = ::X509_get_subject_name(certificate);
  ::X509_NAME_add_entry_by_txt(name, "O", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>("Aspen"), -1, -1, 0);
  ::X509_set_issuer_name(certificate, name);
  ::X509_set_pubkey(certificate, key);
  const std::unique_ptr<X509_EXTENSION, FreedBy<&::X509_EXTENSION_free>> usage(
      ::X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, "serverAuth,clientAuth"));
  ::X509_add_ext(certificate, usage.get(), -1);
  add_host_names(certificate, hosts);
  const int signature_bytes = ::X509_sign(certificate, key, ::EVP_sha256());
  ASPEN_ASSERT(signature_bytes > 0);
  return made;
}

// Not synced or renamed: the next start replaces a pair that a crash has damaged.
Result<void> write_private_file(const std::string& path, std::string_view text) {
  for (std::size_t end = path.find('/', 1); end != std::string::npos;
       end = path.find('/', end + 1)) {
    ::mkdir(path.substr(0, end).c_str(), S_IRWXU);
  }
  ::unlink(path.c_str());
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  const ssize_t written = file < 0 ? -1 : ::write(file, text.data(), text.size());
  const int why = written < 0 ? errno : ENOSPC;
  if (file >= 0) ::close(file);
  if (written == static_cast<ssize_t>(text.size())) return {};
  return fail(Code::io_error, "cannot write a self-signed certificate",
              static_cast<std::uint64_t>(why));
}

}  // namespace

Result<void> ensure_self_signed(const std::string& cert_file, const std::string& key_file,
                                const std::vector<std::string>& hosts, int years) {
  if (years < 1 || years > 1000) {
    return fail(Code::invalid_argument, "a self-signed certificate is valid for 1 to 1000 years");
  }
  if (is_usable_pair(cert_file, key_file)) return {};
  const KeyPtr key(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  ASPEN_ASSERT(key != nullptr);
  Chain chain;
  chain.push_back(sign_own(key.get(), hosts, years));
  std::string key_text = pem_of(key.get());
  const Result<void> written = write_private_file(key_file, key_text);
  ::OPENSSL_cleanse(key_text.data(), key_text.size());
  return written ? write_private_file(cert_file, pem_of(chain)) : written;
}

}  // namespace aspen::net::tls
