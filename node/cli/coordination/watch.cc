#include "node/cli/coordination/watch.h"

#include "node/base/key_prefix.h"
#include "node/client/watch.h"

namespace aspen::cli {
namespace {

etcdserverpb::WatchCreateRequest range_of(const WatchArguments& arguments) {
  etcdserverpb::WatchCreateRequest range;
  range.set_key(arguments.key);
  range.set_range_end(arguments.range_end);
  if (arguments.prefix) {
    range.set_key(prefix_start(arguments.key));
    range.set_range_end(prefix_end(arguments.key));
  }
  range.set_start_revision(arguments.revision);
  range.set_prev_kv(arguments.shows_previous);
  if (arguments.no_puts) range.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  if (arguments.no_deletes) range.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  return range;
}

bool show(const mvccpb::Event& event, const WatchArguments& arguments, Feed& feed) {
  const bool put = event.type() == mvccpb::Event::PUT;
  const mvccpb::KeyValue& kv = event.kv();
  Facts row{{"revision", std::int64_t{kv.mod_revision()}},
            {"type", std::string(put ? "put" : "delete")},
            {"key", Bytes{kv.key()}},
            {"value", put ? Cell(Bytes{kv.value()}) : Cell(Absent{})}};
  if (arguments.shows_previous) {
    row.emplace_back("previous_value",
                     event.has_prev_kv() ? Cell(Bytes{event.prev_kv().value()}) : Cell(Absent{}));
  }
  Facts more;
  if (put) {
    more = {{"version", std::int64_t{kv.version()}},
            {"create_revision", std::int64_t{kv.create_revision()}}};
  }
  return feed.show(row, more);
}

}  // namespace

client::Outcome<int> watch(client::Client& client, const WatchArguments& arguments,
                           const Live& live) {
  if (arguments.key.empty() && !arguments.prefix) {
    return client::refused("the key is empty: add --prefix to watch all keys",
                           Code::invalid_argument);
  }
  const std::stop_token stop = live.interruption.token();
  client::Watch watch(client, range_of(arguments));
  watch.when_lost([&live, &watch](const client::Failure& why) {
    live.progress("lost the connection to " + why.endpoint + " (" + why.message +
                  "): resuming the watch from revision " + std::to_string(watch.next_revision()));
  });
  if (const auto started = watch.start(stop); !started) return tl::unexpected(started.error());
  live.progress("watching from revision " + std::to_string(watch.next_revision()));
  while (!stop.stop_requested()) {
    const auto changes = watch.next(stop);
    if (!changes) return tl::unexpected(changes.error());
    for (const mvccpb::Event& event : *changes) {
      if (!show(event, arguments, live.feed)) return 0;
    }
  }
  return 0;
}

}  // namespace aspen::cli
