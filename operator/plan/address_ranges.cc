#include "operator/plan/address_ranges.h"

#include <arpa/inet.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "operator/api/json_text.h"

namespace aspen::plan {

using api::Json;

namespace {

using RangeTexts = std::vector<std::string>;

struct AddressRange {
  int family = AF_INET;
  std::array<std::uint8_t, 16> bytes{};
  std::size_t bits = 0;
  friend bool operator==(const AddressRange&, const AddressRange&) = default;

  // The range of that prefix length around this one.
  [[nodiscard]] AddressRange widened(std::size_t length) const {
    AddressRange wide{family, {}, length};
    for (std::size_t bit = 0; bit < length; ++bit)
      wide.bytes.at(bit / 8) |= static_cast<std::uint8_t>(bytes.at(bit / 8) & (0x80U >> (bit % 8)));
    return wide;
  }
  [[nodiscard]] bool contains(const AddressRange& other) const {
    return bits <= other.bits && other.widened(bits) == *this;
  }
  [[nodiscard]] std::string text() const {
    std::array<char, INET6_ADDRSTRLEN> address{};
    const char* const written = ::inet_ntop(family, bytes.data(), address.data(), INET6_ADDRSTRLEN);
    ASPEN_ASSERT(written != nullptr);
    return std::string(written) + "/" + std::to_string(bits);
  }
};

// inet_pton refuses leading zeros.
std::string without_leading_zeros(std::string_view dotted) {
  RangeTexts octets;
  for (const std::string_view octet : split_at(dotted, "."))
    octets.push_back(std::to_string(parse_number<unsigned>(octet).value_or(256)));
  return join_list(octets, ".");
}

std::optional<AddressRange> parse_range(std::string_view text) {
  const std::vector<std::string_view> parts = split_at(text, "/");
  ASPEN_ASSERT(!parts.empty());
  const auto bits = parts.size() == 2 ? parse_number<std::size_t>(parts[1]) : std::nullopt;
  const bool v6 = parts[0].find(':') != std::string_view::npos;
  const std::string address = v6 ? std::string(parts[0]) : without_leading_zeros(parts[0]);
  AddressRange range{v6 ? AF_INET6 : AF_INET};
  if (!bits || *bits > (v6 ? 128U : 32U)) return std::nullopt;
  if (::inet_pton(range.family, address.c_str(), range.bytes.data()) != 1) return std::nullopt;
  range = range.widened(*bits);
  // Kubernetes refuses IPv4 addresses in IPv6 notation.
  const AddressRange mapped{AF_INET6, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, 96};
  return mapped.contains(range) ? std::nullopt : std::optional(range);
}

RangeTexts check_ranges(const RangeTexts& texts, RangeTexts& invalid) {
  RangeTexts valid;
  for (const std::string& text : texts) {
    const auto range = parse_range(text);
    (range ? valid : invalid).push_back(range ? range->text() : text);
  }
  ASPEN_ASSERT(valid.size() <= texts.size());
  return valid;
}

api::ClientService check_service(api::ClientService service, RangeTexts& invalid) {
  ASPEN_ASSERT(!service.type.empty());
  const std::size_t invalid_before = invalid.size();
  const bool by_field = !service.source_ranges.empty();
  service.source_ranges = check_ranges(service.source_ranges, invalid);
  RangeTexts annotated;
  if (auto found = service.annotations.extract(source_ranges_annotation)) {
    annotated = check_ranges(split_list(found.mapped()), invalid);
    found.mapped() = join_list(annotated, ",");
    if (!annotated.empty()) service.annotations.insert(std::move(found));
  }
  ASPEN_ASSERT(invalid.size() >= invalid_before);
  if (invalid.size() > invalid_before && (by_field ? service.source_ranges : annotated).empty()) {
    service.type = "ClusterIP";
    service.annotations.erase(source_ranges_annotation);
  }
  return service;
}

// Nothing: the block admits nobody.
std::optional<Json> check_block(const Json& block, RangeTexts& invalid) {
  const std::string cidr = api::text_of(block, "cidr");
  const auto range = parse_range(cidr);
  if (!range) {
    invalid.push_back(cidr);
    return std::nullopt;
  }
  Json valid = {{"cidr", range->text()}};
  for (const std::string& text : api::list_of_texts(block, "except")) {
    const auto except = parse_range(text);
    if (except && except != range && range->contains(*except)) {
      ASPEN_ASSERT(except->bits > range->bits);
      valid["except"].push_back(except->text());
      continue;
    }
    invalid.push_back(text);
    invalid.back().append(" as an exception from ").append(cidr);
    // It may have been meant to exclude any part of the block.
    return std::nullopt;
  }
  ASPEN_ASSERT(valid.is_object());
  return std::optional<Json>(std::in_place, std::move(valid));
}

Json check_peers(const Json& peers, RangeTexts& invalid) {
  Json valid = Json::array();
  for (const Json& peer : peers) {
    if (!peer.contains("ipBlock")) {
      valid.push_back(peer);
    } else if (auto block = check_block(api::child_of(peer, "ipBlock"), invalid)) {
      valid.push_back({{"ipBlock", *std::move(block)}});
    }
  }
  ASPEN_ASSERT(valid.size() <= peers.size());
  return valid;
}

}  // namespace

api::ClientService with_valid_ranges(api::ClientService service) {
  RangeTexts invalid;
  return check_service(std::move(service), invalid);
}

Json valid_peers(const Json& peers) {
  RangeTexts invalid;
  return check_peers(peers, invalid);
}

std::string invalid_ranges_message(const api::Spec& spec) {
  RangeTexts invalid;
  check_service(spec.client_service, invalid);
  const char* const field = invalid.empty() ? "spec.networkPolicy" : "spec.clientService";
  if (invalid.empty() && spec.network_policy) {
    for (const auto& peers : {spec.network_policy->clients, spec.network_policy->monitoring})
      check_peers(peers.value_or(Json::array()), invalid);
  }
  if (invalid.empty()) return {};
  ASPEN_ASSERT(spec.network_policy || !spec.client_service.source_ranges.empty() ||
               !spec.client_service.annotations.empty());
  return std::string(field) + " has an invalid address range, which admits nobody until it is " +
         "corrected: " + invalid.front();
}

}  // namespace aspen::plan
