#include <memory>
#include <utility>

#include "node/api/services/status.h"
#include "node/api/services/tables.h"
#include "node/api/services/watch_call.h"

namespace aspen::services {

pipeline::MethodTable etcd_watch_methods(pipeline::Service& service) {
  const auto make = [&service](std::shared_ptr<pipeline::Stream> stream, std::string_view) {
    return std::make_shared<WatchCall>(service, std::move(stream));
  };
  return {{{"etcdserverpb.Watch", "Watch"}, pipeline::Shape::bidi, make, etcd_status}};
}

}  // namespace aspen::services
