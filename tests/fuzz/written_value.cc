// What people write by hand: text in any encoding, addresses, durations, sizes, times, schedules,
// versions and the names of backups. The first byte chooses the decoder.
#include <array>

#include "node/backup/names.h"
#include "node/backup/s3/credentials.h"
#include "node/backup/s3/place.h"
#include "node/base/base64.h"
#include "node/base/flag_words.h"
#include "node/base/quantity.h"
#include "node/base/timestamp.h"
#include "node/base/written_address.h"
#include "node/base/written_text.h"
#include "node/client/endpoint.h"
#include "node/net/quic/node_key.h"
#include "operator/api/quantity.h"
#include "operator/plan/release.h"
#include "operator/plan/schedule.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::written_value {
namespace {

template <class T>
void check_refusal(const Result<T>& result) {
  ASPEN_ASSERT(result || !std::string_view(result.error().what).empty());
}

void check_text(std::string_view bytes) {
  const auto text = decode_written_text(bytes);
  check_refusal(text);
  if (!text) return;
  ASPEN_ASSERT(text->find('\0') == std::string::npos && text->find('\r') == std::string::npos);
  ASPEN_MAYBE(is_readable(*text));
  ASPEN_ASSERT(without_trailing_blanks(*text).size() <= text->size());
}

// An address without a scheme is read as the same again.
void check_address(std::string_view text) {
  const auto address = parse_written_address(text);
  check_refusal(address);
  if (!address || address->scheme != Scheme::none) return;
  const auto again = parse_written_address(address->text());
  ASPEN_ASSERT(again && again->host == address->host && again->port == address->port);
}

void check_quantity(std::string_view text) {
  const auto duration = parse_duration(text);
  check_refusal(duration);
  ASPEN_ASSERT(!duration || duration->count() >= 0);
  ASPEN_ASSERT(!duration || parse_duration_or_number(text, Duration(1)) == duration);
  std::string seconds(text);
  ASPEN_ASSERT(convert_to_seconds(seconds).empty() || !duration);
  check_refusal(parse_size(text));
  ASPEN_MAYBE(api::parse_quantity(text).has_value());
}

// Written again, they are the same.
void check_endpoints(std::string_view text) {
  const auto endpoints = client::read_endpoints(text);
  ASPEN_ASSERT(endpoints || !endpoints.error().empty());
  if (!endpoints) return;
  for (const std::string& each : *endpoints) {
    ASPEN_ASSERT(client::parse_endpoint(each).value().text() == each);
  }
}

// Whatever time is accepted can be written, and is read as the same again.
void check_time(std::string_view text) {
  const auto time = parse_time(text);
  if (!time) return;
  ASPEN_ASSERT(parse_time(time_text(*time)) == time);
  ASPEN_ASSERT(parse_time(backup::time_in_name(*time)) == time);
}

// The first bytes are a time. A schedule was due before it, is due after it, and not between.
void check_schedule(std::string_view text) {
  Reader in(text);
  const std::int64_t time = std::int64_t{in.u32()} * 4;
  const auto schedule = plan::Schedule::parse(in.rest());
  ASPEN_ASSERT(schedule || !schedule.error().empty());
  if (!schedule) return;
  const std::int64_t last = schedule->until(time);
  const std::int64_t next = schedule->after(time);
  ASPEN_ASSERT(last <= time && time < next);
  ASPEN_ASSERT(schedule->after(last) == next && schedule->until(next - 1) == last);
}

// Two of them, with a blank between. Neighbours are so in both directions.
void check_releases(std::string_view text) {
  const std::string one(text.substr(0, text.find(' ')));
  const std::string other(text.substr(std::min(one.size() + 1, text.size())));
  ASPEN_ASSERT(plan::release_between(one, other).empty() ==
               plan::release_between(other, one).empty());
}

void check_aws_text(std::string_view text) {
  namespace s3 = backup::s3;
  const auto sections = s3::parse_sections(text);
  ASPEN_ASSERT(sections || !sections.error().empty());
  for (const auto& loaded : {s3::parse_sts_response(text), s3::parse_container_response(text)}) {
    ASPEN_ASSERT(!(loaded ? loaded->key_id : loaded.error()).empty());
  }
  if (s3::is_allowed_container_url(text)) ASPEN_ASSERT(text.starts_with("http"));
}

void check_backup_name(std::string_view text) {
  check_aws_text(text);
  if (const auto changes = backup::parse_change_log_name(text)) {
    const auto again = backup::parse_change_log_name(backup::change_log_name(*changes));
    ASPEN_ASSERT(again && again->last == changes->last && again->until == changes->until);
  }
  if (!backup::s3::is_place(text)) return;
  const auto place = backup::s3::parse_place(text);
  ASPEN_ASSERT(place ? !backup::s3::url_of_bucket({}, place->bucket).empty()
                     : !place.error().empty());
}

void check_public_key(std::string_view text) {
  comes_back(text, net::quic::parse_public_key,
             [](const net::quic::PublicKey& key) { return net::quic::to_hex(key); });
}

// Each syntax accepts what the canonical one does, and a content has one canonical text.
void check_base64(std::string_view text) {
  ASPEN_ASSERT(decode_base64(encode_base64(text)) == text);
  const auto canonical = decode_base64(text);
  ASPEN_ASSERT(!canonical || encode_base64(*canonical) == text);
  ASPEN_ASSERT(!canonical || decode_base64(text, Base64Syntax::lenient) == canonical);
}

constexpr std::array<void (*)(std::string_view), 10> checks{
    check_text,     check_address,  check_quantity,    check_endpoints,  check_time,
    check_schedule, check_releases, check_backup_name, check_public_key, check_base64};

std::vector<std::string> seeds() {
  return {input_of({0}, "\xef\xbb\xbfone\r\ntwo\rthree\n"),
          input_of({0}, std::string_view("\xff\xfe\x61\0\x3d\xd8\0\xde", 8)),
          input_of({1}, "https://[fe80::1%eth0]:2379/"),
          input_of({1}, "host:2379"),
          input_of({1}, "::1:2379"),
          input_of({2}, "1h30m 1.5 sec"),
          input_of({2}, "+.5e1S 0x1p4ms"),
          input_of({2}, "64 MiB"),
          input_of({2}, "1.5Gi"),
          input_of({3}, "HTTPS://[::1]:2379/, unix:a\ndns:2379"),
          input_of({4}, "2031-04-01T12:30:00.5Z"),
          input_of({4}, "1990-12-31 15:59:60.25-08:00"),
          input_of({4}, "0000-1-1t0:0z"),
          input_of({4}, "9999-12-31T12:30-01:00"),
          input_of({4}, "20310401T123000Z"),
          input_of({5}, "abc\x1a*/20 22-23 1,15 FEB-jul */2"),
          input_of({5}, "abc\x1a@weekly"),
          input_of({6}, "0.1.0 2147483647.3.0-rc.1"),
          input_of({7}, backup::change_log_name({{}, 2000, 3000, 1'900'000'000})),
          input_of({7}, "s3://bucket/path/name"),
          input_of({7}, "[profile a]\nregion = b # c\ns3 =\n  addressing_style = path\n"),
          input_of(
              {7},
              R"({"AccessKeyId":"a","SecretAccessKey":"b","Expiration":"2031-04-01T12:30:00.5Z"})"),
          input_of({7}, "http://[::1]:80/credentials"),
          input_of({8}, std::string(64, 'a')),
          input_of({9}, "Zm9vYg=="),
          input_of({9}, "-_8 \r\n=")};
}

void attempt(std::string_view input) {
  Reader in(input);
  checks[in.u8() % checks.size()](in.rest());
}

const Target target{"written_value", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::written_value
