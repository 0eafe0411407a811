#include "node/api/services/handler.h"

#include <cstdint>

namespace aspen::services {

bool parse(std::string_view encoded, google::protobuf::MessageLite& out) {
  return out.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()));
}

void respond(rpc::Call& call, const google::protobuf::MessageLite& response) {
  call.respond(response.ByteSizeLong(), [&response](char* to) {
    response.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(to));
  });
}

Bytes to_bytes(const google::protobuf::MessageLite& message) {
  const std::size_t size_bytes = message.ByteSizeLong();
  BytesBuilder builder(size_bytes);
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(builder.spare().data()));
  builder.filled(size_bytes);
  return builder.finish();
}

void set_header(const pipeline::Header& header, etcdserverpb::ResponseHeader& out) {
  out.set_cluster_id(header.cluster.value);
  out.set_member_id(header.member.value);
  out.set_revision(header.revision);
  out.set_raft_term(header.term.value);
}

}  // namespace aspen::services
