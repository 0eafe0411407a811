#include <memory>
#include <utility>

#include "node/api/services/key_accesses.h"
#include "node/api/services/large_range.h"
#include "node/api/services/range_stream.h"
#include "node/api/services/services.h"
#include "node/api/services/watch_handler.h"
#include "node/kv/validate.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {
namespace {

template <class Request>
auto decode_noting_keys(const CallPtr& call, Request& request) {
  auto typed = wire::decode(std::move(request));
  KeyAccesses keys;
  add_accesses(typed, keys);
  call->note_keys(std::move(keys));
  return typed;
}

// For methods whose messages node/wire/etcd_codec converts.
template <class Request, class Response>
rpc::Handler kv_handler() {
  return on<Request>([](const CallPtr& call, Request& request) {
    serve<Response>(call, decode_noting_keys(call, request),
                    [](auto& body, Response& out) { wire::encode(std::move(body), out); });
  });
}

void range(const CallPtr& call, etcdserverpb::RangeRequest& request) {
  if (request.range_end().empty()) {
    return serve<etcdserverpb::RangeResponse>(
        call, decode_noting_keys(call, request),
        [](auto& body, auto& out) { wire::encode(std::move(body), out); });
  }
  // Encoded messages may be concatenated. The fields stay in the order of their numbers.
  submit(call, pipeline::EncodedRange{decode_noting_keys(call, request)},
         [to = call.get()](pipeline::Reply<pipeline::EncodedRangeResponse>& reply) {
           etcdserverpb::RangeResponse before;
           set_header(reply.header, *before.mutable_header());
           etcdserverpb::RangeResponse after;
           after.set_more(reply.body.rest.more);
           after.set_count(reply.body.rest.count);
           if (reply.body.unread) {
             return LargeRange::respond(to->shared_from_this(), to_bytes(before),
                                        std::move(*reply.body.unread), to_bytes(after));
           }
           rpc::Message message = std::move(reply.body.kvs);
           message.insert(message.begin(), to_bytes(before));
           if (after.ByteSizeLong() > 0) message.push_back(to_bytes(after));
           to->respond(rpc::size_bytes(message), [&message] { return std::move(message); });
         });
}

void txn(const CallPtr& call, etcdserverpb::TxnRequest& request) {
  kv::TxnRequest typed = decode_noting_keys(call, request);
  if (kv::is_read_only(typed)) call->note_read_only();
  serve<etcdserverpb::TxnResponse>(
      call, std::move(typed), [](auto& body, auto& out) { wire::encode(std::move(body), out); });
}

void range_stream(const CallPtr& call, etcdserverpb::RangeRequest& request) {
  call->attach(std::make_shared<RangeStream>(call, decode_noting_keys(call, request)));
}

void watch(const CallPtr& call, std::string_view) {
  call->attach(std::make_shared<WatchHandler>(call));
}

}  // namespace

void add_kv_services(rpc::Router& router) {
  namespace pb = etcdserverpb;
  const ServiceRoutes routes{router, pipeline::kv_service};
  routes.add("Range", on<pb::RangeRequest>(range));
  routes.add("RangeStream", on<pb::RangeRequest>(range_stream));
  routes.add("Put", kv_handler<pb::PutRequest, pb::PutResponse>());
  routes.add("DeleteRange", kv_handler<pb::DeleteRangeRequest, pb::DeleteRangeResponse>());
  routes.add("Txn", on<pb::TxnRequest>(txn));
  routes.add("Compact", kv_handler<pb::CompactionRequest, pb::CompactionResponse>());
  ServiceRoutes{router, pipeline::watch_service}.add("Watch", watch);
}

}  // namespace aspen::services
