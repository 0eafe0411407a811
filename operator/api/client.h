// AspenClient: credentials of its own for one application, in the application's namespace. Unknown
// fields are ignored; a malformed status counts as empty.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "operator/api/auth.h"

namespace aspen::api {

struct Client {
  std::string name;
  std::string space;  // namespace
  std::string uid;
  std::string cluster;
  std::string cluster_space;
  std::string secret;  // the name of what it gets
  std::vector<PrefixAccess> access{};
  std::string service_account{};
  bool full_access = false;

  // What its certificate may do.
  enum class Access : std::uint8_t {
    none,
    limited,     // to its role
    full,        // the cluster does not enforce authentication
    unrecorded,  // the status is that of release 0.5.0
  };
  struct Status {
    bool ready = false;
    std::string message;         // why it is not, or that it has legacy access
    std::int64_t not_after = 0;  // of the certificate; Unix seconds
    Access access = Access::none;
    // "namespace/name" of the cluster to which release 0.5.0 gave it full access; empty: none.
    std::string legacy_access_to{};
    friend bool operator==(const Status&, const Status&) = default;
  } status;
};

// Fails with the field's path and what is accepted.
[[nodiscard]] tl::expected<Client, std::string> decode_client(const nlohmann::json& object);
// For a merge patch: null is what there is not.
[[nodiscard]] nlohmann::json encode(const Client::Status& status);

}  // namespace aspen::api
