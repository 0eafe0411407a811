#include "node/replica/messages/client.h"

template struct aspen::OutOfLine<aspen::replica::ReadOperationVariant>;
template struct aspen::OutOfLine<aspen::replica::ReadResultVariant>;
