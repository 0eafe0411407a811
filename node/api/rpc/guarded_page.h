// The pages of the client port that show what only the role root may see. Any other client is
// refused the actors, and gets the metrics without the series of users and roles.
//
// Thread: the server's.
#pragma once

#include <memory>
#include <string_view>

#include "node/api/pipeline/pipeline.h"
#include "node/net/http/page_handler.h"

namespace aspen::rpc {

[[nodiscard]] bool is_guarded_page(std::string_view path) noexcept;
// What any client may see of `all`, which outlives the result.
[[nodiscard]] net::http::PageSources public_pages(const net::http::PageSources& all);

class GuardedPage final : public net::http::PageHandler {
 public:
  // All outlive the server.
  struct Parts {
    const pipeline::Pipeline& pipeline;
    const net::http::PageSources& for_root;
    const net::http::PageSources& for_anyone;
  };
  GuardedPage(const Parts& parts, net::http::ConnectionState& connection, Notify notify);
  ~GuardedPage() override;

  void on_headers(net::http::Headers&& headers) override;
  void on_request_end() override { decide(); }

 private:
  struct Handle;

  void decide();
  void decide_after_refresh();

  const Parts parts_;
  const std::shared_ptr<Handle> handle_;
  pipeline::RequestContext context_;
  bool metrics_ = false;
};

}  // namespace aspen::rpc
