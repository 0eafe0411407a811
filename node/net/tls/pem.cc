#include "node/net/tls/pem.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <span>
#include <utility>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/base/written_text.h"

namespace aspen::net::tls {

namespace {

constexpr std::string_view begin_mark = "-----BEGIN ";
constexpr std::string_view end_mark = "-----END ";
constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
constexpr std::size_t label_bytes_max = 64;  // in a message

// One object of a file. DER has no label.
struct Block {
  std::string label;
  bool encrypted = false;
  std::string der;
  ~Block() { ::OPENSSL_cleanse(der.data(), der.size()); }
};

std::size_t occurrences(std::string_view text, std::string_view mark) {
  std::size_t count = 0;
  for (auto at = text.find(mark); at != text.npos; at = text.find(mark, at + 1)) ++count;
  return count;
}

// Concatenated files keep their byte order marks, and Windows' `copy` appends a Ctrl-Z.
std::string without_file_marks(std::string_view content) {
  std::string text(content);
  replace_all(text, byte_order_mark, "");
  std::erase(text, '\x1a');
  return text;
}

// Safety: OpenSSL skips whatever is no block, such as DER, UTF-16 or an indented BEGIN. So a PEM
// file must be text, and each BEGIN and each END must belong to a block, or a CA or a revocation
// list would be dropped.
Result<std::vector<Block>> blocks_of(std::string_view content) {
  if (content.starts_with("\xff\xfe") || content.starts_with("\xfe\xff"))
    return fail(Code::invalid_argument, "the file is UTF-16 or UTF-32: save it as UTF-8");
  Block narrow{"", false, std::string(content)};
  std::erase(narrow.der, '\0');  // so that wide PEM without that mark is not taken for DER
  if (!narrow.der.contains(begin_mark)) return std::vector{Block{"", false, std::string(content)}};
  const Block joined{"", false, without_file_marks(content)};
  Result<std::string> decoded = decode_written_text(joined.der);
  if (!decoded) return tl::unexpected(decoded.error());
  Block whole{"", false, *std::move(decoded)};
  std::string& text = whole.der;
  const BioPtr bio(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  std::vector<Block> blocks;
  const std::size_t marked = std::max(occurrences(text, begin_mark), occurrences(text, end_mark));
  while (blocks.size() < marked) {
    char* label = nullptr;
    char* header = nullptr;
    unsigned char* der = nullptr;
    long der_bytes = 0;
    const int read = ::PEM_read_bio(bio.get(), &label, &header, &der, &der_bytes);
    ::ERR_clear_error();
    if (read != 1) {
      return fail(Code::invalid_argument,
                  "a PEM block is truncated or malformed, or has indented, joined or empty lines");
    }
    Block& block = blocks.emplace_back();
    block.label = label;
    block.encrypted = *header != '\0' || block.label == PEM_STRING_PKCS8;
    block.der.assign(der, der + der_bytes);
    OPENSSL_free(label);
    OPENSSL_free(header);
    OPENSSL_clear_free(der, block.der.size());
  }
  return blocks;
}

bool is_comment(std::string_view line) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t\r"), line.size()));
  return line.empty() || line.starts_with('#');
}

// OpenSSL also takes a mark that shares its line with some other texts.
bool is_lone_mark(std::string_view line) {
  line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
  return (line.starts_with(begin_mark) || line.starts_with(end_mark)) && line.ends_with("-----") &&
         occurrences(line, begin_mark) + occurrences(line, end_mark) == 1;
}

// Whether this is what `openssl crl -text` prints for that block and no other: it has one heading,
// and ends with the signature, as the block does.
bool describes(std::string text, const Block& block) {
  constexpr std::string_view heading = "Certificate Revocation List (CRL):";
  constexpr std::size_t tail_bytes = 16;
  if (text.rfind(heading) != 0) return false;
  std::erase_if(text, [](char c) { return c == ':' || c == ' ' || c == '\t' || c == '\r'; });
  const std::span der(reinterpret_cast<const unsigned char*>(block.der.data()), block.der.size());
  return text.ends_with(hex_digits(der.last(std::min(tail_bytes, der.size()))));
}

// Whether a PEM file has text that is no comment, and no description of the block after it.
// Safety: such text may stand where a list was to be, as the error page of its download does.
bool has_stray_text(std::string_view content, std::span<const Block> blocks) {
  const std::string text = without_file_marks(content);
  std::string description;
  bool in_block = false;
  for (const std::string_view line : split_at(text, "\n")) {
    if ((line.contains(begin_mark) || line.contains(end_mark)) && !is_lone_mark(line)) return true;
    if (line.starts_with(begin_mark)) {
      ASPEN_ASSERT(!blocks.empty());
      if (!description.empty() && !describes(std::exchange(description, {}), blocks.front()))
        return true;
      blocks = blocks.subspan(1);
      in_block = true;
    }
    if (!in_block && !is_comment(line)) description += line;
    in_block = in_block && !line.starts_with(end_mark);
  }
  return !description.empty();
}

bool is_certificate(std::string_view label) {
  return label == PEM_STRING_X509 || label == PEM_STRING_X509_OLD ||
         label == PEM_STRING_X509_TRUSTED;
}

std::string not_found(const std::string& wanted, const Block& first) {
  const std::string other =
      first.label.empty() ? "" : ", only '" + first.label.substr(0, label_bytes_max) + "'";
  return "no " + wanted + " found" + other +
         ": expected PEM in UTF-8, or one unencrypted DER object. Convert other files, such as "
         "PKCS #7 and PKCS #12, with openssl";
}

}  // namespace

PemContent parse_pem(std::string_view content) {
  PemContent parsed;
  const Result<std::vector<Block>> blocks = blocks_of(content);
  if (!blocks) {
    parsed.no_certificates = parsed.no_keys = blocks.error().what;
    return parsed;
  }
  for (const Block& block : *blocks) {
    const bool is_der = block.label.empty();
    if (is_der || is_certificate(block.label)) {
      auto certificate = block.label == PEM_STRING_X509_TRUSTED
                             ? decode_der<CertificatePtr, &::d2i_X509_AUX>(block.der)
                             : decode_der<CertificatePtr, &::d2i_X509>(block.der);
      if (certificate == nullptr && !is_der)
        parsed.no_certificates = "a certificate in the file is malformed: copy it again";
      if (certificate != nullptr) parsed.certificates.push_back(std::move(certificate));
    }
    if (!is_der && !block.label.ends_with("PRIVATE KEY")) continue;
    if (block.encrypted) {
      parsed.no_keys =
          "the private key is encrypted: decrypt it with 'openssl pkey -in FILE -out NEW'";
    } else if (KeyPtr key = decode_der<KeyPtr, &::d2i_AutoPrivateKey>(block.der)) {
      parsed.keys.push_back(std::move(key));
    } else if (!is_der) {
      parsed.no_keys = "the private key is malformed, or not PKCS #8, PKCS #1 or SEC 1";
    }
  }
  if (!parsed.no_certificates.empty()) parsed.certificates.clear();
  if (parsed.certificates.empty() && parsed.no_certificates.empty())
    parsed.no_certificates = not_found("certificate", blocks->front());
  if (parsed.keys.empty() && parsed.no_keys.empty())
    parsed.no_keys = not_found("private key", blocks->front());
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

Result<void> check_pem_blocks(std::string_view content) {
  return blocks_of(content).map([](const std::vector<Block>&) {});
}

std::vector<CrlPtr> parse_crls(std::string_view content) {
  std::vector<CrlPtr> lists;
  const Result<std::vector<Block>> blocks = blocks_of(content);
  if (!blocks || (content.contains(begin_mark) && has_stray_text(content, *blocks))) return {};
  for (const Block& block : *blocks) {
    if (block.label == PEM_STRING_X509 && decode_der<CertificatePtr, &::d2i_X509>(block.der))
      continue;
    // A DER file may hold several. An editor may have added a line break.
    const auto* rest = reinterpret_cast<const unsigned char*>(block.der.data());
    const auto* const end = rest + block.der.size();
    do {
      lists.emplace_back(::d2i_X509_CRL(nullptr, &rest, end - rest));
    } while (lists.back() != nullptr &&
             !std::all_of(rest, end, [](unsigned char c) { return c == '\r' || c == '\n'; }));
    ::ERR_clear_error();
  }
  if (std::ranges::any_of(lists, [](const CrlPtr& list) { return list == nullptr; })) return {};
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
