#include "node/actors/ractor_node/ractor_node.h"

#include <string>
#include <utility>

namespace aspen::net {

namespace {

constexpr const char* ractor_actor_name = "remote-ractor";

}  // namespace

RactorOption ractor_protocol(ractor::NodeOptions options) {
  std::string address = options.listen_address;
  auto start = [options = std::move(options)](actor::System& system,
                                              const remote::NodeDeps& deps) -> Result<void> {
    const Result<void> valid = ractor::check_options(options);
    if (!valid) return valid;
    const auto spawned = system.spawn<ractor::Node>(
        {.name = ractor_actor_name, .mailbox_capacity = 65'536, .worker = 0, .drain_on_stop = true},
        ractor::NodeDeps{deps.transport, deps.entropy, deps.log}, options);
    if (!spawned) return tl::unexpected<Error>(spawned.error());
    return {};
  };
  return {.start = std::move(start), .listen_address = std::move(address)};
}

ractor::NodeRef ractor_node(TcpNode& node) {
  return node.system()
      .registry()
      .find<ractor::NodeProtocol>(ractor_actor_name)
      .value_or(ractor::NodeRef());
}

}  // namespace aspen::net
