#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "etcd/lock.pb.h"
#include "node/api/services/first_place_call.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"

namespace aspen::services {
namespace {

using pipeline::Effect;
using pipeline::Shape;

constexpr const char* lock_service = "v3lockpb.Lock";

std::optional<pipeline::Candidacy> read_request(std::string_view message) {
  v3lockpb::LockRequest request;
  if (!parse({&message, 1}, request)) return std::nullopt;
  return pipeline::Candidacy{std::move(*request.mutable_name()), request.lease(), {}};
}

std::string encode_lock(const pipeline::Reply<pipeline::FirstPlace>& first) {
  v3lockpb::LockResponse response;
  set_header(first.header, *response.mutable_header());
  response.set_key(first.body.key);
  return response.SerializeAsString();
}

// The key is of one lease: a lock that somebody else holds since then has another one.
pipeline::ServeCall unlock(pipeline::Service& service) {
  using v3lockpb::UnlockRequest;
  return on<UnlockRequest>([&service](pipeline::Call& call, UnlockRequest&& request) {
    kv::DeleteRangeRequest remove;
    remove.key = std::move(*request.mutable_key());
    const auto fill = [](auto&&, auto&) -> std::optional<Error> { return std::nullopt; };
    service.delete_range(
        std::move(remove), call.caller(),
        recipe_done<v3lockpb::UnlockResponse, kv::DeleteRangeResponse>(call, fill));
  });
}

}  // namespace

pipeline::MethodTable etcd_lock_methods(pipeline::Service& service) {
  const auto lock = [&service](std::shared_ptr<pipeline::Stream> stream, std::string_view request) {
    return std::make_shared<FirstPlaceCall>(service, std::move(stream), read_request(request),
                                            encode_lock);
  };
  return {
      {{lock_service, "Lock"}, Shape::unary, lock, recipe_status},
      {{lock_service, "Unlock"}, Shape::unary, unlock(service), recipe_status, Effect::etcd_write},
  };
}

}  // namespace aspen::services
