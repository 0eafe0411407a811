#include "node/kv/messages.h"

namespace aspen::kv {

bool operator==(const TxnRequest& a, const TxnRequest& b) {
  return a.compare == b.compare && a.success == b.success && a.failure == b.failure;
}

bool operator==(const TxnResponse& a, const TxnResponse& b) {
  return a.revision == b.revision && a.succeeded == b.succeeded && a.responses == b.responses;
}

}  // namespace aspen::kv

template struct aspen::OutOfLine<aspen::kv::RequestOpVariant>;
template struct aspen::OutOfLine<aspen::kv::ResponseOpVariant>;
