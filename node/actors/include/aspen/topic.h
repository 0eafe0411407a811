// Publish-subscribe: Topic and Subscriber.
#pragma once

#include <aspen/output.h>
