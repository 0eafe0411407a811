// What a client sends to the port for metrics and probes. The choice: how many bytes come at a
// time. The laws: however it is cut, it gets the same answer; the answer's head has the server's
// lines alone.
#include <algorithm>
#include <thread>

#include "node/net/http/http1_session.h"
#include "node/net/http/page_handler.h"
#include "tests/api/manual_executor.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::probe_request {
namespace {

namespace http = net::http;

class Pages final : public http::Router {
  [[nodiscard]] std::unique_ptr<http::RequestHandler> route(
      const http::Headers&, http::Version, http::ConnectionState& connection,
      http::RequestHandler::Notify notify) override {
    return std::make_unique<http::PageHandler>(&sources_, connection, std::move(notify));
  }
  const http::PageSources sources_{[] { return "metrics\n"; }, [] { return Health(); }, "0.1.0",
                                   http::Versions::of_node, [] { return "{}"; }};
};

// The headers of the response. Empty: the request is not whole.
std::string answer_to(std::string_view said, std::size_t piece_bytes) {
  static Pages pages;
  static net::ManualExecutor executor;
  static http::ServerState server{pages, executor, http::Mode::probes};
  http::Http1Session session({server, nullptr, [] {}}, Instant{});
  std::string heard;
  while (!said.empty() && !session.over()) {
    session.receive(said.substr(0, piece_bytes), Instant{});
    said.remove_prefix(std::min(piece_bytes, said.size()));
    // Some pages are rendered on the worker thread.
    while (executor.holds() > 0) {
      if (!executor.run()) std::this_thread::yield();
    }
    ASPEN_ASSERT(!session.produce(heard, SIZE_MAX));
  }
  constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
  if (heard.starts_with(go_on)) heard.erase(0, go_on.size());
  return heard.empty() ? heard : heard.substr(0, heard.find("\r\n\r\n") + 4);
}

bool is_refusal(std::string_view answer) {
  return answer.starts_with("HTTP/1.1 400") || answer.starts_with("HTTP/1.1 431");
}

void attempt(std::string_view input) {
  Reader in(input);
  const std::size_t piece_bytes = std::size_t{in.u8()} + 1;
  const std::string at_once = answer_to(in.rest(), SIZE_MAX);
  const std::string in_pieces = answer_to(in.rest(), piece_bytes);
  // The parser sees some faults only when the head is whole, and may then name another one.
  if (!at_once.empty() && !is_refusal(at_once)) ASPEN_ASSERT(in_pieces == at_once);
  if (!in_pieces.empty() && !is_refusal(in_pieces)) ASPEN_ASSERT(in_pieces == at_once);
  ASPEN_ASSERT(at_once.empty() || std::ranges::count(at_once, '\n') == 6);
}

std::vector<std::string> seeds() {
  return {
      input_of({255}, "GET /readyz?a=b&verbose HTTP/1.1\r\nHost: a\r\n\r\n"),
      input_of({0}, "HEAD http://a:1//metrics HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"),
      input_of({6}, "POST /health HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}"),
      input_of({2}, "GET /actors.json HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")};
}

// The page of the actors is copied.
const Target target{"probe_request", seeds, attempt, {64, 256 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::probe_request
