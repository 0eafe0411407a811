#include "node/net/tls/pem.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/pkcs7.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/base/written_text.h"

namespace aspen::net::tls {

namespace {

constexpr std::string_view begin_mark = "-----BEGIN ";
constexpr std::string_view end_mark = "-----END ";
constexpr std::string_view dashes = "-----";
constexpr std::size_t others_bytes_max = 200;  // of the labels that a message names

using Pkcs12Ptr = std::unique_ptr<PKCS12, FreedBy<&::PKCS12_free>>;
using Pkcs7Ptr = std::unique_ptr<PKCS7, FreedBy<&::PKCS7_free>>;
using EncryptedKeyPtr = std::unique_ptr<X509_SIG, FreedBy<&::X509_SIG_free>>;

// Text that may hold a key.
class Secret {
 public:
  explicit Secret(std::string text) : text_(std::move(text)) {}
  ~Secret() { ::OPENSSL_cleanse(text_.data(), text_.size()); }
  Secret(const Secret&) = delete;
  Secret& operator=(const Secret&) = delete;
  [[nodiscard]] std::string& text() noexcept { return text_; }

 private:
  std::string text_;
};

struct Block {
  std::string_view label;  // "CERTIFICATE"
  std::string_view body;
  bool whole = false;  // its END line is there
};

// The next block of `rest`, which loses all up to its end. Blocks without a label: there is none.
Block take_block(std::string_view& rest) {
  const std::size_t begin = rest.find(begin_mark);
  if (begin == std::string_view::npos) return {};
  rest.remove_prefix(begin + begin_mark.size());
  const std::size_t label_bytes = rest.find(dashes);
  if (label_bytes == std::string_view::npos) return {};
  Block block;
  block.label = rest.substr(0, label_bytes);
  rest.remove_prefix(label_bytes + dashes.size());
  // Its END line is not looked for behind it: a file of many blocks would be read many times.
  block.body = rest.substr(0, rest.find(begin_mark));
  const std::size_t end = block.body.find(end_mark);
  block.whole = end != std::string_view::npos;
  block.body = block.body.substr(0, end);
  rest.remove_prefix(block.body.size());
  return block;
}

// Empty if it is not base64.
std::string der_of(const Block& block) {
  return decode_base64(block.body, Base64Syntax::wrapped).value_or(std::string());
}

KeyPtr decode_key(std::string_view der) {
  return decode_der<KeyPtr, &::d2i_AutoPrivateKey>(der);
}

constexpr const char* encrypted =
    "the private key is encrypted: decrypt it with 'openssl pkey -in FILE -out NEW'";

bool is_certificate(std::string_view label) {
  return label == PEM_STRING_X509 || label == PEM_STRING_X509_OLD ||
         label == PEM_STRING_X509_TRUSTED;
}

bool is_key(std::string_view label) {
  return label.ends_with("PRIVATE KEY") && label != "OPENSSH PRIVATE KEY";
}

void take_certificate(const Block& block, std::size_t number, PemContent& content) {
  const std::string der = der_of(block);
  CertificatePtr certificate = block.label == PEM_STRING_X509_TRUSTED
                                   ? decode_der<CertificatePtr, &::d2i_X509_AUX>(der)
                                   : decode_der<CertificatePtr, &::d2i_X509>(der);
  if (certificate != nullptr) return content.certificates.push_back(std::move(certificate));
  if (!content.no_certificates.empty()) return;
  content.no_certificates =
      "certificate " + std::to_string(number) + " in the file is " +
      (block.whole ? "malformed: copy it again" : "truncated: its END line is missing");
}

void take_key(const Block& block, PemContent& content) {
  const bool has_password =
      block.label == PEM_STRING_PKCS8 || block.body.find("ENCRYPTED") != std::string_view::npos;
  Secret der(has_password ? std::string() : der_of(block));
  KeyPtr key = has_password ? nullptr : decode_key(der.text());
  if (key != nullptr) return content.keys.push_back(std::move(key));
  if (!content.no_keys.empty()) return;
  content.no_keys = has_password  ? encrypted
                    : block.whole ? "the private key is malformed: copy it again"
                                  : "the private key is truncated: its END line is missing";
}

// DER begins with a sequence: of over 127 bytes, as no text does, or of all that follows.
bool is_der(std::string_view content) {
  if (content.size() < 3 || content[0] != '\x30') return false;
  const auto length = static_cast<unsigned char>(content[1]);
  return length >= 0x80 || content.size() == length + std::size_t{2};
}

PemContent parse_der(std::string_view der) {
  PemContent content;
  if (auto certificate = decode_der<CertificatePtr, &::d2i_X509>(der)) {
    content.certificates.push_back(std::move(certificate));
    content.no_keys = "no private key: the file contains a certificate";
    return content;
  }
  const char* what = "the file is neither PEM nor DER: expected PEM";
  if (decode_der<Pkcs12Ptr, &::d2i_PKCS12>(der) != nullptr) {
    what =
        "PKCS #12 (.pfx, .p12) is not supported: convert the file to PEM with 'openssl pkcs12 -in "
        "FILE -nodes -out NEW'";
  } else if (decode_der<Pkcs7Ptr, &::d2i_PKCS7>(der) != nullptr) {
    what =
        "PKCS #7 (.p7b) is not supported: convert the file to PEM with 'openssl pkcs7 -inform der "
        "-print_certs -in FILE'";
  } else if (decode_der<EncryptedKeyPtr, &::d2i_X509_SIG>(der) != nullptr) {
    what = encrypted;
  } else if (auto key = decode_key(der)) {
    content.keys.push_back(std::move(key));
    content.no_certificates = "no certificate: the file contains a private key";
    return content;
  }
  content.no_certificates = content.no_keys = what;
  return content;
}

// "no certificate: expected PEM", with what is there instead.
std::string nothing(const std::string& wanted, const std::string& others) {
  return "no " + wanted + (others.empty() ? " found" : " found, only " + others) + ": expected PEM";
}

void take_blocks(std::string_view text, PemContent& content) {
  std::string others;
  std::size_t certificates = 0;
  for (Block block = take_block(text); !block.label.empty(); block = take_block(text)) {
    if (is_certificate(block.label)) {
      take_certificate(block, ++certificates, content);
    } else if (is_key(block.label)) {
      take_key(block, content);
    }
    const std::string label = "'" + std::string(block.label) + "'";
    if (others.size() + label.size() > others_bytes_max) continue;
    if (others.find(label) == std::string::npos) others += (others.empty() ? "" : ", ") + label;
  }
  if (!content.no_certificates.empty()) content.certificates.clear();
  if (content.certificates.empty() && content.no_certificates.empty()) {
    content.no_certificates = nothing("certificate", others);
  }
  if (content.keys.empty() && content.no_keys.empty()) {
    content.no_keys = nothing("private key", others);
  }
}

}  // namespace

PemContent parse_pem(std::string_view content) {
  if (is_der(content)) return parse_der(content);
  PemContent parsed;
  Result<std::string> decoded = decode_written_text(content);
  if (!decoded) {
    parsed.no_certificates = parsed.no_keys = decoded.error().what;
    return parsed;
  }
  Secret text(std::move(*decoded));
  take_blocks(text.text(), parsed);
  return parsed;
}

std::string pem_of(const Chain& certificates) {
  const BioPtr bio(::BIO_new(::BIO_s_mem()));
  ASPEN_ASSERT(bio != nullptr);
  for (const CertificatePtr& certificate : certificates) {
    ASPEN_ASSERT(::PEM_write_bio_X509(bio.get(), certificate.get()) == 1);
  }
  return tls::text_of(bio.get());
}

std::string pem_of(const EVP_PKEY* key) {
  const BioPtr bio(::BIO_new(::BIO_s_secmem()));
  ASPEN_ASSERT(bio != nullptr);
  const int written =
      ::PEM_write_bio_PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  ::ERR_clear_error();
  return written == 1 ? tls::text_of(bio.get()) : std::string();
}

Chain parse_chain(std::string_view content) {
  return std::move(parse_pem(content).certificates);
}

KeyPtr parse_key(std::string_view content) {
  PemContent parsed = parse_pem(content);
  return parsed.keys.empty() ? nullptr : std::move(parsed.keys.front());
}

std::vector<CrlPtr> parse_crls(std::string_view content) {
  std::vector<CrlPtr> lists;
  if (is_der(content)) {
    const auto* rest = reinterpret_cast<const unsigned char*>(content.data());
    const auto* const end = rest + content.size();
    do {
      lists.emplace_back(::d2i_X509_CRL(nullptr, &rest, end - rest));
    } while (lists.back() != nullptr && rest < end && *rest == '\x30');
    ::ERR_clear_error();
  } else {
    const std::string decoded = decode_written_text(content).value_or("");
    std::string_view text = decoded;
    for (Block block = take_block(text); !block.label.empty(); block = take_block(text)) {
      if (block.label != PEM_STRING_X509_CRL) continue;
      lists.push_back(decode_der<CrlPtr, &::d2i_X509_CRL>(der_of(block)));
    }
  }
  if (std::ranges::any_of(lists, [](const CrlPtr& list) { return list == nullptr; })) lists.clear();
  return lists;
}

std::vector<AlternativeName> alternative_names(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, FreedBy<&::GENERAL_NAMES_free>> all(
      static_cast<GENERAL_NAMES*>(
          ::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<AlternativeName> names;
  for (int i = 0; all != nullptr && i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int kind = 0;
    const void* value = ::GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &kind);
    if (kind != GEN_DNS && kind != GEN_IPADD && kind != GEN_URI && kind != GEN_EMAIL) continue;
    const auto* string = static_cast<const ASN1_STRING*>(value);
    const std::string_view bytes(reinterpret_cast<const char*>(::ASN1_STRING_get0_data(string)),
                                 static_cast<std::size_t>(::ASN1_STRING_length(string)));
    char address[INET6_ADDRSTRLEN] = "";
    if (kind == GEN_IPADD && (bytes.size() == 4 || bytes.size() == 16)) {
      ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), address, sizeof(address));
    }
    names.push_back({kind, std::string(kind == GEN_IPADD ? address : bytes)});
  }
  return names;
}

}  // namespace aspen::net::tls
