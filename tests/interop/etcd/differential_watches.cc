#include "tests/interop/etcd/differential_watches.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/interop/etcd/differential_answers.h"

namespace aspen::interop {
namespace {

constexpr std::array<const char*, servers> server_names = {"etcd", "Aspen"};
constexpr std::chrono::milliseconds patience{15'000};
constexpr std::chrono::milliseconds progress_interval{50};  // etcd catches up every 100 ms
constexpr int progress_tries = 200;

// Without what belongs to one cluster.
std::string control_text(etcdserverpb::WatchResponse response) {
  drop_identity(*response.mutable_header());
  if (response.compact_revision() != 0) response.mutable_header()->clear_revision();
  return text_of(response);
}

std::string event_text(const std::string& bytes) {
  mvccpb::Event event;
  return event.ParseFromString(bytes) ? text_of(event) : "not an event";
}

}  // namespace

WatchStreams::WatchStreams(const Stubs& stubs, Loop& loop, const History& history)
    : loop_(loop), history_(history) {
  for (std::size_t i = 0; i < servers; ++i) {
    Side& side = sides_[i];
    side.name = server_names[i];
    side.stream = std::make_unique<Stream>(
        *stubs[i], "/etcdserverpb.Watch/Watch",
        [this, &side](const grpc::ByteBuffer& bytes) { on_response(side, bytes); }, loop);
  }
}

// ---- what is told

void WatchStreams::on_response(Side& side, const grpc::ByteBuffer& bytes) {
  etcdserverpb::WatchResponse response;
  decode(bytes, response);
  const std::int64_t id = response.watch_id();
  if (response.created()) {
    side.created.push_back(control_text(response));
    side.created_id = response.canceled() ? -1 : id;
    if (!response.canceled()) side.told.insert_or_assign(id, Told());
    return;
  }
  if (id == -1 && response.events().empty() && !response.canceled()) {
    side.progress.push_back(response.header().revision());
    return;
  }
  if (!side.told.contains(id)) {
    side.complaints += "unknown watch: " + text_of(response) + "\n";
    return;
  }
  if (response.canceled()) {
    side.told.at(id).ends.push_back(control_text(response));
  } else {
    on_events(side, response);
  }
}

// What is promised of each response, however the events are divided.
void WatchStreams::on_events(Side& side, const etcdserverpb::WatchResponse& response) {
  Told& told = side.told.at(response.watch_id());
  if (response.events().empty()) {
    side.complaints += "nothing asked for it: " + text_of(response) + "\n";
    return;
  }
  const auto watched = watches_.find(response.watch_id());
  const bool fragments = watched != watches_.end() && watched->second.request.fragment();
  const std::int64_t first = response.events(0).kv().mod_revision();
  const std::int64_t last = response.events(response.events_size() - 1).kv().mod_revision();
  const bool in_order = fragments ? first >= told.revision : first > told.revision;
  if (!in_order || last > response.header().revision() || (response.fragment() && !fragments)) {
    side.complaints += fmt::format("behind revision {}: {}\n", told.revision, text_of(response));
  }
  told.revision = last;
  for (const auto& event : response.events()) {
    told.events.push_back(event.SerializeAsString());
    if (record_ != nullptr && &side == &sides_[0]) record_->add(event);
  }
}

// ---- requests

void WatchStreams::send(const etcdserverpb::WatchRequest& request) {
  const grpc::ByteBuffer bytes = encoded(request);
  for (Side& side : sides_) side.stream->send(bytes);
}

Difference WatchStreams::create(const etcdserverpb::WatchCreateRequest& request,
                                std::int64_t current, std::int64_t compacted) {
  for (Side& side : sides_) side.created.clear();
  etcdserverpb::WatchRequest message;
  *message.mutable_create_request() = request;
  send(message);
  const auto created = [this] {
    return std::all_of(sides_.begin(), sides_.end(), [](const Side& side) {
      return !side.created.empty() || side.stream->ended();
    });
  };
  if (!loop_.until(created, patience) || sides_[0].created != sides_[1].created) {
    return fmt::format("{}\n  etcd:  {}\n  Aspen: {}\n", text_of(request),
                       fmt::join(sides_[0].created, "; "), fmt::join(sides_[1].created, "; "));
  }
  const std::int64_t id = sides_[0].created_id;
  if (id == -1) return complaints();
  Watched watched;
  watched.request = request;
  const std::int64_t start = request.start_revision();
  watched.next = start == 0 ? current + 1 : start;
  watched.compacted = start > 0 && start <= current && start < compacted;
  spent_ |= watched.compacted;
  watches_.insert_or_assign(id, std::move(watched));
  return complaints();
}

Difference WatchStreams::cancel(std::int64_t id) {
  etcdserverpb::WatchRequest message;
  message.mutable_cancel_request()->set_watch_id(id);
  send(message);
  const auto at = watches_.find(id);
  if (at == watches_.end()) return std::nullopt;  // not answered
  const auto ended = [&] {
    return std::all_of(sides_.begin(), sides_.end(),
                       [&](const Side& side) { return !side.told.at(id).ends.empty(); });
  };
  const bool told = loop_.until(ended, patience);
  Difference difference = compare(id, at->second);
  if (!told && !difference) difference = "no server answers a cancellation\n";
  for (Side& side : sides_) side.told.erase(id);
  watches_.erase(at);
  return difference;
}

Difference WatchStreams::progress(std::int64_t current) {
  if (spent_) return std::nullopt;
  for (Side& side : sides_) side.progress.clear();
  etcdserverpb::WatchRequest message;
  message.mutable_progress_request();
  const bool told = !watches_.empty() &&
                    std::all_of(watches_.begin(), watches_.end(), [current](const auto& watch) {
                      return watch.second.request.start_revision() <= current;
                    });
  if (!told) {
    send(message);
    // Its answer shows that the request before it was read.
    etcdserverpb::WatchCreateRequest refused;
    refused.set_start_revision(-1);
    if (auto difference = create(refused, current, 0)) return difference;
  }
  const auto answered = [this] {
    return !sides_[0].progress.empty() && !sides_[1].progress.empty();
  };
  for (int i = 0; told && i < progress_tries && !answered(); ++i) {
    send(message);
    static_cast<void>(loop_.until(answered, progress_interval));
  }
  for (const Side& side : sides_) {
    const bool right =
        told ? !side.progress.empty() && side.progress.back() == current : side.progress.empty();
    if (right) continue;
    return fmt::format("progress at revision {}, {}expected; {} says: {}\n", current,
                       told ? "" : "not ", side.name, fmt::join(side.progress, ", "));
  }
  return complaints();
}

// ---- comparison

Difference WatchStreams::settle(std::int64_t current) {
  for (auto& [id, watched] : watches_) {
    if (!watched.compacted) watched.expected = history_.count(watched.request, watched.next);
    watched.next = std::max(watched.next, current + 1);
  }
  const auto told = [this] {
    return std::all_of(watches_.begin(), watches_.end(),
                       [this](const auto& watch) { return told_all(watch.first, watch.second); });
  };
  const bool all = loop_.until(told, patience);
  Difference difference = complaints();
  for (auto& [id, watched] : watches_) {
    if (!difference) difference = compare(id, watched);
    watched.expected = 0;
  }
  if (!all && !difference) difference = "both servers miss the same events\n";
  return difference;
}

bool WatchStreams::told_all(std::int64_t id, const Watched& watched) {
  const Told& etcd = sides_[0].told.at(id);
  const Told& aspen = sides_[1].told.at(id);
  if (watched.compacted) return !etcd.ends.empty() && !aspen.ends.empty();
  return etcd.events.size() >= watched.expected && aspen.events.size() >= watched.expected;
}

Difference WatchStreams::complaints() {
  for (Side& side : sides_) {
    if (side.stream->ended()) {
      return fmt::format("{} ended the stream: {}\n", side.name,
                         side.stream->status().error_message());
    }
    if (!side.complaints.empty()) {
      return fmt::format("{}: {}", side.name, std::exchange(side.complaints, ""));
    }
  }
  return std::nullopt;
}

Difference WatchStreams::compare(std::int64_t id, const Watched& watched) {
  Told& etcd = sides_[0].told.at(id);
  Told& aspen = sides_[1].told.at(id);
  const auto events = std::exchange(etcd.events, {});
  const auto others = std::exchange(aspen.events, {});
  const std::string what = fmt::format("watch {}: {}", id, text_of(watched.request));
  if (etcd.ends != aspen.ends) {
    return fmt::format("{}\n  etcd ended it:  {}\n  Aspen ended it: {}\n", what,
                       fmt::join(etcd.ends, "; "), fmt::join(aspen.ends, "; "));
  }
  const auto [a, b] = std::mismatch(events.begin(), events.end(), others.begin(), others.end());
  if (a == events.end() && b == others.end()) return std::nullopt;
  return fmt::format(
      "{}\n  expected {} events, got {} and {}; they differ at number {}\n"
      "  etcd:  {}\n  Aspen: {}\n",
      what, watched.expected, events.size(), others.size(), a - events.begin(),
      a == events.end() ? "none" : event_text(*a), b == others.end() ? "none" : event_text(*b));
}

}  // namespace aspen::interop
