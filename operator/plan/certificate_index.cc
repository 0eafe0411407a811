#include "operator/plan/certificate_index.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "operator/api/json_text.h"

namespace aspen::plan {
namespace {

// The clock of a member may be behind.
constexpr std::int64_t kept_after_expiry_seconds = 86'400;

std::string holder_of(const api::Client& client) {
  return client.space + "/" + client.uid;
}

const char* section_of(bool revoked) {
  return revoked ? "revoked" : "valid";
}

}  // namespace

// The text is JSON: section, issuer, holder, serial number, and then the expiry time.
std::string CertificateIndex::to_text() const {
  api::Json index = api::Json::object();
  for (const auto& [serial, entry] : entries_)
    index[section_of(entry.revoked)][entry.issuer][entry.holder][serial] = entry.not_after;
  return index.dump(-1, ' ', false, api::Json::error_handler_t::replace);
}

void CertificateIndex::merge(const std::string& text) {
  const api::Json index = api::parse_json(text).value_or(api::Json());
  for (const bool revoked : {false, true}) {
    const auto section = index.find(section_of(revoked));
    if (section == index.end()) continue;
    for (const auto& issuer : section->items())
      merge_holders(issuer.value(), {issuer.key(), {}, 0, revoked});
  }
}

void CertificateIndex::merge_holders(const api::Json& holders, Entry entry) {
  for (const auto& holder : holders.items()) {
    entry.holder = holder.key();
    for (const auto& certificate : holder.value().items()) {
      if (!certificate.value().is_number_integer()) continue;
      entry.not_after = certificate.value().get<std::int64_t>();
      entries_[certificate.key()] = entry;
    }
  }
}

void CertificateIndex::record(const api::Client& client, const IssuedCertificate& certificate) {
  ASPEN_ASSERT(!certificate.serial.empty());
  Entry& entry = entries_[certificate.serial];
  entry = {certificate.issuer, holder_of(client), certificate.not_after, entry.revoked};
}

void CertificateIndex::grant(const api::Client& client, const IssuedCertificate& certificate) {
  record(client, certificate);
  entries_.at(certificate.serial).revoked = false;
}

std::size_t CertificateIndex::update(const std::vector<api::Client>& allowed,
                                     const NamespaceFilter& known, std::int64_t now) {
  std::erase_if(entries_, [now](const auto& each) {
    return each.second.not_after < now - kept_after_expiry_seconds;
  });
  const auto holders = allowed | std::views::transform(holder_of) | std::ranges::to<std::set>();
  std::vector<std::pair<std::int64_t, std::string>> by_expiry;
  for (auto& [serial, entry] : entries_) {
    const std::string space = entry.holder.substr(0, entry.holder.find('/'));
    entry.revoked = entry.revoked || (known(space) && !holders.contains(entry.holder));
    if (entry.revoked) by_expiry.emplace_back(entry.not_after, serial);
  }
  if (by_expiry.size() <= revoked_max) return 0;
  std::ranges::sort(by_expiry);
  by_expiry.resize(by_expiry.size() - revoked_max);
  for (const auto& [not_after, serial] : by_expiry) entries_.erase(serial);
  return by_expiry.size();
}

bool CertificateIndex::has_certificate(const api::Client& client) const {
  return std::ranges::any_of(entries_, [holder = holder_of(client)](const auto& each) {
    return each.second.holder == holder;
  });
}

bool CertificateIndex::is_revoked(const std::string& serial) const {
  const auto found = entries_.find(serial);
  return found != entries_.end() && found->second.revoked;
}

std::map<std::string, std::vector<std::string>> CertificateIndex::revoked() const {
  std::map<std::string, std::vector<std::string>> serials;
  for (const auto& [serial, entry] : entries_) {
    if (entry.revoked) serials[entry.issuer].push_back(serial);
  }
  return serials;
}

std::string CertificateIndex::revoked_checksum() const {
  std::string serials;
  for (const auto& [serial, entry] : entries_) {
    if (entry.revoked) serials.append(serial).append(" ");
  }
  return serials.empty() ? "" : to_hex(checksum64(serials));
}

}  // namespace aspen::plan
