#include "node/api/services/key_accesses.h"

#include <string>
#include <variant>

namespace aspen::services {
namespace {

using observability::observed_key_bytes_max;
using observability::observed_keys_max;

void add_write(const std::string& key, const std::string& end, std::size_t value_bytes,
               KeyAccesses& out) {
  out.push_back({observability::Access::write, key.substr(0, observed_key_bytes_max),
                 end.substr(0, observed_key_bytes_max), key.size() + value_bytes});
}

void add_read(const std::string& key, const std::string& end, KeyAccesses& out) {
  out.push_back({end.empty() ? observability::Access::read : observability::Access::list,
                 key.substr(0, observed_key_bytes_max), end.substr(0, observed_key_bytes_max)});
}

}  // namespace

// Beside its overloads: in the unnamed namespace it would hide them from the rest of a unity build.
static void add_accesses(const std::monostate&, KeyAccesses&) {}

void add_accesses(const kv::RangeRequest& request, KeyAccesses& out) {
  add_read(request.key, request.range_end, out);
}
void add_accesses(const kv::PutRequest& request, KeyAccesses& out) {
  add_write(request.key, {}, request.value_view().size(), out);
}
void add_accesses(const kv::DeleteRangeRequest& request, KeyAccesses& out) {
  add_write(request.key, request.range_end, 0, out);
}

void add_accesses(const kv::TxnRequest& request, KeyAccesses& out) {
  for (const kv::RequestOp& operation :
       request.success.empty() ? request.failure : request.success) {
    if (out.size() >= observed_keys_max) return;
    std::visit([&out](const auto& each) { add_accesses(each, out); }, operation.request);
  }
  if (out.empty() && !request.compare.empty()) {
    add_read(request.compare.front().key, request.compare.front().range_end, out);
  }
}

}  // namespace aspen::services
