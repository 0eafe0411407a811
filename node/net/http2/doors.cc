#include "node/net/http2/doors.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/net/tcp/acceptor.h"
#include "node/net/tcp/address.h"

namespace aspen::net {
namespace {

Result<std::vector<tcp::Acceptor>> open_address(const std::string& address,
                                                tcp::Admission* admission) {
  const Result<tcp::HostPort> parts = tcp::split_address(address);
  if (!parts) return fail(Code::unavailable, parts.error().what);
  return tcp::listen_at(*parts, admission);
}

}  // namespace

Result<Doors> open_doors(const ClientPortOptions& options, tcp::Admission* admission) {
  if (options.listen.empty()) {
    return fail(Code::invalid_argument, "a client listen address (host:port) is required");
  }
  Doors doors;
  doors.all.resize(1);
  for (std::size_t i = 0; i < options.listen.size(); ++i) {
    Result<std::vector<tcp::Acceptor>> opened = open_address(options.listen[i], admission);
    if (!opened) return fail(Code::unavailable, opened.error().what, i);
    doors.ports.push_back(opened->front().port());
    std::ranges::move(*opened, std::back_inserter(doors.all[0].acceptors));
  }
  if (options.control_socket.empty()) return doors;
  Result<tcp::Acceptor> control = tcp::listen_at_path(options.control_socket, nullptr);
  if (!control) {
    return fail(Code::unavailable, "cannot create the control socket", options.listen.size());
  }
  doors.all.emplace_back().acceptors.push_back(std::move(*control));
  return doors;
}

}  // namespace aspen::net
