// The HTTP port of a node and of the operator, for Prometheus and health probes: no
// files, nothing that changes anything. It is a Server in Mode::probes that serves only pages.
//
// Owner: the assembly. Thread: start and stop on one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/base/error.h"
#include "node/net/http/page_handler.h"
#include "node/net/http/server.h"

namespace aspen::net::http {

// As in Server::Ports.
struct ProbeGuards {
  tcp::Admission* admission = nullptr;
  CertificateSource* certificates = nullptr;
};

class ProbeServer final : public Router {
 public:
  // Possible errors: those of Server::open().
  [[nodiscard]] static Result<std::unique_ptr<ProbeServer>> start(
      const std::vector<std::string>& listen, PageSources sources, const Clock& clock,
      const ProbeGuards& guards = {});

  [[nodiscard]] const std::vector<std::uint16_t>& listening_ports() const {
    return server_->listening_ports();
  }

 private:
  explicit ProbeServer(PageSources sources) : sources_(std::move(sources)) {}
  [[nodiscard]] std::unique_ptr<RequestHandler> route(const Headers&, Version,
                                                      ConnectionState& connection,
                                                      RequestHandler::Notify notify) override {
    return std::make_unique<PageHandler>(&sources_, connection, std::move(notify));
  }

  const PageSources sources_;
  std::unique_ptr<Server> server_;  // last: its threads use the sources
};

}  // namespace aspen::net::http
