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

  struct Status {
    bool ready = false;
    std::string message;         // why it is not
    std::int64_t not_after = 0;  // of the certificate; Unix seconds
    friend bool operator==(const Status&, const Status&) = default;
  } status;
};

// Fails with the field's path and what is accepted.
[[nodiscard]] tl::expected<Client, std::string> decode_client(const nlohmann::json& object);
// For a merge patch: null is what there is not.
[[nodiscard]] nlohmann::json encode(const Client::Status& status);

}  // namespace aspen::api
