#include "node/api/pipeline/requests.h"

template struct aspen::OutOfLine<aspen::pipeline::PendingRequestVariant>;
