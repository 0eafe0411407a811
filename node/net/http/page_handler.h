// Serves a page of pages.h, on the probe port and on the client port. Pages that take long are
// rendered on the worker thread, so that health checks never wait for a scrape.
//
// Thread: the server's.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/net/http/pages.h"
#include "node/net/http/request_handler.h"

namespace aspen::net::http {

class PageHandler : public RequestHandler {
 public:
  // `sources` outlives the server; null: there are no pages.
  PageHandler(const PageSources* sources, ConnectionState& connection, Notify notify)
      : RequestHandler(connection, std::move(notify)), sources_(sources) {}

  void on_headers(Headers&& headers) override;
  void on_body(std::string_view bytes) override;
  void on_request_end() override { render(); }

  [[nodiscard]] const Response* response() const noexcept override {
    return response_ ? &*response_ : nullptr;
  }
  [[nodiscard]] BodyChunk peek_body(std::size_t bytes_max) override;
  void take_body(std::string& output, std::size_t bytes) override;

 protected:
  // For a subclass that checks the client. Either one takes the place of on_request_end().
  void render_from(const PageSources& sources) {
    sources_ = &sources;
    render();
  }
  void refuse(HttpResponse&& refusal) {
    if (!std::exchange(rendered_, true)) respond(std::move(refusal));
  }

 private:
  void render();
  void respond(HttpResponse&& page);

  const PageSources* sources_;
  std::string method_;
  std::string target_;
  std::size_t discarded_bytes_ = 0;
  bool rendered_ = false;
  HttpResponse page_;
  std::size_t sent_bytes_ = 0;
  std::optional<Response> response_;
};

}  // namespace aspen::net::http
