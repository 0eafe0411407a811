#include "node/net/http/probe_server.h"

namespace aspen::net::http {

Result<std::unique_ptr<ProbeServer>> ProbeServer::start(const std::vector<std::string>& listen,
                                                        PageSources sources, const Clock& clock,
                                                        const ProbeGuards& guards) {
  std::unique_ptr<ProbeServer> probes(new ProbeServer(std::move(sources)));
  auto server =
      Server::open({listen, Mode::probes}, {*probes, clock, guards.admission, guards.certificates});
  if (!server) return fail(server.error().code, server.error().what);
  probes->server_ = std::move(*server);
  probes->server_->start();
  return probes;
}

}  // namespace aspen::net::http
