// aspen-etcd --check: tries what a start would, while etcd or Aspen may still run.
//
// Thread: main. It blocks on the disk, writes no file and opens no socket.
#pragma once

#include <string>
#include <tl/expected.hpp>

#include "node/base/start_failure.h"
#include "node/port/log.h"
#include "node/server/etcd/settings.h"

namespace aspen::etcd {

// What a start would do, as lines for people, or how it would fail. Warnings go to `log`.
[[nodiscard]] tl::expected<std::string, StartFailure> check_start(const EtcdSettings& settings,
                                                                  LogSink& log);

}  // namespace aspen::etcd
