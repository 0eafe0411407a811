#include "node/kv/request.h"

template struct aspen::OutOfLine<aspen::kv::RequestVariant>;
template struct aspen::OutOfLine<aspen::kv::ResponseVariant>;
