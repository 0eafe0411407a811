// Clients' requests in JSON. The first byte chooses the message. The laws: what is refused says
// why; what is accepted is a message, and comes back when it is written in JSON; the end of a value
// that comes in two pieces is where it was in one.
#include <array>
#include <memory>
#include <string>

#include "node/api/json/json_reader.h"
#include "node/api/json/json_writer.h"
#include "node/wire/etcd_codec.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::json_request {
namespace {

using google::protobuf::Message;

const std::array<const Message*, 4>& kinds() {
  static const std::array<const Message*, 4> all{
      &etcdserverpb::TxnRequest::default_instance(),
      &etcdserverpb::WatchRequest::default_instance(),
      &etcdserverpb::MemberAddRequest::default_instance(),
      &etcdserverpb::RangeRequest::default_instance()};
  return all;
}

void check_end(std::string_view text, std::size_t cut) {
  const std::size_t end = api::json::JsonEnd().find(text);
  ASPEN_ASSERT(end == std::string_view::npos || end <= text.size());
  if (text.empty() || text.front() != '{') return;
  api::json::JsonEnd in_pieces;
  const std::size_t early = in_pieces.find(text.substr(0, cut));
  ASPEN_ASSERT((early == std::string_view::npos ? in_pieces.find(text) : early) == end);
}

void attempt(std::string_view input) {
  Reader in(input);
  const Message& kind = *kinds()[in.u8() % kinds().size()];
  const std::string_view text = in.rest();
  check_end(text, text.size() / 2);
  const auto bytes = api::json::read_json(text, *kind.GetDescriptor());
  if (!bytes) {
    ASPEN_ASSERT(!bytes.error().empty());
    return;
  }
  const std::unique_ptr<Message> message(kind.New());
  ASPEN_ASSERT(message->ParseFromString(*bytes));
  api::json::JsonWriter writer(*kind.GetDescriptor(), *bytes);
  std::string written;
  while (writer.write(written, written.size() + 10)) {
  }
  ASPEN_ASSERT(api::json::read_json(written, *kind.GetDescriptor()).value() == *bytes);
}

std::vector<std::string> seeds() {
  return {
      input_of({0}, R"({"compare":[{"target":"VALUE","result":1,"key":"YQ==","value":"-_8"}],)"
                    R"("success":[{"request_put":{"key":"YQ==","lease":"-1","prevKv":true}},)"
                    R"({"request_txn":{"failure":[{"request_range":{"key":"AA","limit":5}}]}}]})"),
      input_of({1}, R"({"create_request":{"key":"YQ==","filters":["NOPUT",1],"watch_id":7}})"),
      input_of({2}, R"({"peerURLs":["http://a:1","\u00e4\"\\"],"isLearner":false})"),
      input_of({3}, R"( {"nobody":{"knows":[1.5,null]},"sort_order":"DESCEND","limit":3e2})"),
  };
}

const Target target{"json_request", seeds, attempt, {64, 64 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::json_request
