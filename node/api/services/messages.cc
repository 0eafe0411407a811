#include "node/api/services/messages.h"

#include <google/protobuf/io/zero_copy_stream.h>

#include <algorithm>
#include <cstdint>

#include "node/base/assert.h"

namespace aspen::services {
namespace {

// Gives the parts out as they are.
class PartsInput final : public google::protobuf::io::ZeroCopyInputStream {
 public:
  explicit PartsInput(pipeline::MessageParts parts) : parts_(parts) {}

  bool Next(const void** data, int* size) override {
    if (at_ == parts_.size()) return false;
    const std::string_view rest = parts_[at_++].substr(offset_);
    offset_ = 0;
    *data = rest.data();
    *size = static_cast<int>(rest.size());
    read_ += *size;
    return true;
  }
  void BackUp(int count) override {
    ASPEN_ASSERT(at_ > 0);
    --at_;
    offset_ = parts_[at_].size() - static_cast<std::size_t>(count);
    read_ -= count;
  }
  bool Skip(int count) override {
    const void* data = nullptr;
    int size = 0;
    while (count > 0) {
      if (!Next(&data, &size)) return false;
      if (size > count) BackUp(size - count);
      count -= std::min(size, count);
    }
    return true;
  }
  [[nodiscard]] std::int64_t ByteCount() const override { return read_; }

 private:
  const pipeline::MessageParts parts_;
  std::size_t at_ = 0;
  std::size_t offset_ = 0;  // into the part at `at_`
  std::int64_t read_ = 0;
};

}  // namespace

bool parse(pipeline::MessageParts parts, google::protobuf::MessageLite& out) {
  if (parts.size() == 1) {
    return out.ParseFromArray(parts[0].data(), static_cast<int>(parts[0].size()));
  }
  PartsInput input(parts);
  return out.ParseFromZeroCopyStream(&input);
}

void answer(pipeline::Call& call, const google::protobuf::MessageLite& message) {
  const std::size_t size_bytes = message.ByteSizeLong();
  call.answer(size_bytes, [&message](char* to) {
    message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(to));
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
