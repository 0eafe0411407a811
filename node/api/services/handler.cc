#include "node/api/services/handler.h"

#include <cstdint>

namespace aspen::services {
namespace {

Bytes with_cached_sizes(const google::protobuf::MessageLite& message, std::size_t size_bytes) {
  BytesBuilder builder(size_bytes);
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(builder.spare().data()));
  builder.filled(size_bytes);
  return builder.finish();
}

}  // namespace

bool parse(std::string_view encoded, google::protobuf::MessageLite& out) {
  return out.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()));
}

void respond(rpc::Call& call, const google::protobuf::MessageLite& response) {
  const std::size_t size_bytes = response.ByteSizeLong();
  call.respond(size_bytes, [&response, size_bytes] {
    rpc::Message message;
    message.push_back(with_cached_sizes(response, size_bytes));
    return message;
  });
}

Bytes to_bytes(const google::protobuf::MessageLite& message) {
  return with_cached_sizes(message, message.ByteSizeLong());
}

void set_header(const pipeline::Header& header, etcdserverpb::ResponseHeader& out) {
  out.set_cluster_id(header.cluster.value);
  out.set_member_id(header.member.value);
  out.set_revision(header.revision);
  out.set_raft_term(header.term.value);
}

}  // namespace aspen::services
