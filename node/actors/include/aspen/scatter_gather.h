// One request to several actors: scatter_gather().
#pragma once

#include <aspen/ask_many.h>
