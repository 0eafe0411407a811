// How a new cluster takes over a running etcd: what is asked for (spec.bootstrap.etcd), and how far
// it is (status.etcd). Unknown fields are ignored; a malformed record counts as none.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::api {

struct TakeoverWish {
  std::vector<std::string> endpoints;
  std::string secret;          // with ca.crt, tls.crt and tls.key; empty: the etcd speaks plaintext
  bool switches = false;       // the etcd is to refuse writes, and the cluster to be the only one
  std::string login_secret{};  // with username and password; empty: no login
};

enum class TakeoverPhase : std::uint8_t {
  none,       // the cluster began with something else
  pending,    // it has no data yet
  copying,    // it lacks some of what the etcd has
  following,  // both are equal but for moments
  switching,  // the etcd has been told to refuse writes, or is about to be
  switched,   // all is here: for good
  stopped,    // the wish was taken away before that: for good
};

struct TakeoverRecord {
  TakeoverPhase phase = TakeoverPhase::none;
  std::int64_t revision = 0;  // of the etcd, when all was here
  std::string message;        // what went wrong last
  bool read_only = false;     // the operator has fenced the cluster, and has yet to open it
  friend bool operator==(const TakeoverRecord&, const TakeoverRecord&) = default;
};

// Fails with the field's path and what is accepted.
[[nodiscard]] tl::expected<TakeoverWish, std::string> decode_takeover_wish(
    const nlohmann::json& wish);
[[nodiscard]] TakeoverRecord decode_takeover_record(const nlohmann::json& record);
// For a merge patch: null is what there is not.
[[nodiscard]] nlohmann::json encode(const TakeoverRecord& record);

}  // namespace aspen::api
