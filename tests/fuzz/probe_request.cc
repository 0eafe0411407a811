// What a client sends to the port for metrics and probes. The choice: how many bytes come at a
// time. The laws: however it is cut, it gets the same answer; the answer's head has the server's
// lines alone.
#include <algorithm>

#include "node/net/http/request_reader.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::probe_request {
namespace {

using net::RequestReader;

// Empty: the request is not whole.
std::string answer_to(std::string_view said, std::size_t piece_bytes) {
  static const net::PageSources sources{[] { return "metrics\n"; }, [] { return Health(); },
                                        "0.1.0", net::Versions::of_node, [] { return "{}"; }};
  RequestReader reader;
  while (!said.empty()) {
    const RequestReader::State state = reader.take(said.substr(0, piece_bytes));
    said.remove_prefix(std::min(piece_bytes, said.size()));
    if (state == RequestReader::State::incomplete) continue;
    const bool whole = state == RequestReader::State::whole;
    return response_text(whole ? page(reader.request(), sources) : reader.refusal(),
                         net::BodySent::no);
  }
  return {};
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
