#include <utility>

#include "node/api/services/messages.h"
#include "node/api/services/range_stream.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {
namespace {

using pipeline::Effect;
using pipeline::Shape;

constexpr const char* kv_service = "etcdserverpb.KV";

// Each body has an encode() of its own.
constexpr auto encode_body = [](auto&& body, auto& response) {
  wire::encode(std::forward<decltype(body)>(body), response);
};

// What the gateway's `method` answers.
template <class Request, class Response, class Domain, class Body>
pipeline::ServeCall forward(pipeline::Service& service,
                            void (pipeline::Service::*method)(Domain, pipeline::Caller,
                                                              pipeline::Done<Body>)) {
  return on<Request>([&service, method](pipeline::Call& call, Request&& request) {
    (service.*method)(wire::decode(std::move(request)), call.caller(),
                      etcd_done<Response, Body>(call, encode_body));
  });
}

pipeline::MakeStreamHandler range_stream(pipeline::Service& service) {
  return [&service](std::shared_ptr<pipeline::Stream> stream, std::string_view request) {
    return std::make_shared<RangeStream>(service, std::move(stream), std::string(request));
  };
}

}  // namespace

pipeline::MethodTable etcd_kv_methods(pipeline::Service& service) {
  using pipeline::Service;
  using namespace etcdserverpb;
  return {
      {{kv_service, "Range"},
       Shape::unary,
       forward<RangeRequest, RangeResponse>(service, &Service::range),
       etcd_status},
      {{kv_service, "RangeStream"}, Shape::server_stream, range_stream(service), etcd_status},
      {{kv_service, "Put"},
       Shape::unary,
       forward<PutRequest, PutResponse>(service, &Service::put),
       etcd_status,
       Effect::etcd_write},
      {{kv_service, "DeleteRange"},
       Shape::unary,
       forward<DeleteRangeRequest, DeleteRangeResponse>(service, &Service::delete_range),
       etcd_status,
       Effect::etcd_write},
      {{kv_service, "Txn"},
       Shape::unary,
       forward<TxnRequest, TxnResponse>(service, &Service::txn),
       etcd_status,
       Effect::etcd_write},
      {{kv_service, "Compact"},
       Shape::unary,
       forward<CompactionRequest, CompactionResponse>(service, &Service::compact),
       etcd_status,
       Effect::etcd_write},
  };
}

}  // namespace aspen::services
