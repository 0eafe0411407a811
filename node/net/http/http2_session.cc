#include "node/net/http/http2_session.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::net::http {
namespace {

// gRPC-Go's limits for pings, beside Keepalive::min_time.
constexpr Duration idle_ping_interval_min = std::chrono::hours(2);
constexpr int ping_strikes_max = 2;
// A client that is awake answers the ping that follows GOAWAY at once.
constexpr Duration goaway_time = std::chrono::seconds(1);
// A client that has asked for nothing for so long gives its place back, and connects again by
// itself when it needs to.
constexpr Duration idle_time_max = std::chrono::minutes(30);
// A client ends its call by itself when its time is over; this is for those that don't.
constexpr Duration late_time = std::chrono::seconds(1);

// A stream that waits for its client is reset if no byte moves between two such checks.
constexpr Duration stall_time = std::chrono::seconds(30);

// Frames that ask for nothing: so many at once, and so many more for each that carries something,
// in either direction. Windows are opened by such frames.
constexpr int idle_frames_at_once = 1000;
constexpr int idle_frames_for_others = 4;
constexpr int idle_frames_max = 100'000;
// Calls that a client takes back: at once, and a second. A busy one may do that to many that came
// too late.
constexpr std::uint64_t resets_at_once_max = 10'000;
constexpr std::uint64_t resets_per_second_max = 1'000;

constexpr std::int32_t stream_window_bytes = 1024 * 1024;
[[maybe_unused]] constexpr std::uint64_t frames_per_window = stream_window_bytes / (16 * 1024);
constexpr std::int32_t connection_window_bytes = 4 * stream_window_bytes;

constexpr std::size_t frame_head_bytes = 9;

bool carries(const nghttp2_frame_hd& head) {
  if (head.type == NGHTTP2_HEADERS) return true;
  return head.type == NGHTTP2_DATA &&
         (head.length > 0 || (head.flags & NGHTTP2_FLAG_END_STREAM) != 0);
}

// Pings and resets have bounds of their own.
bool bounded_elsewhere(const nghttp2_frame_hd& head) {
  return head.type == NGHTTP2_RST_STREAM ||
         (head.type == NGHTTP2_PING && (head.flags & NGHTTP2_FLAG_ACK) == 0);
}

}  // namespace

// As nghttp2 calls them: `session` is the Http2Session.
struct Callbacks {
  static Http2Session& of(void* session) { return *static_cast<Http2Session*>(session); }

  static int on_begin_frame(nghttp2_session*, const nghttp2_frame_hd* head, void* session) {
    of(session).count_frame(*head);
    return 0;
  }
  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* session) {
    Http2Session& self = of(session);
    const bool request = frame->headers.cat == NGHTTP2_HCAT_REQUEST;
    self.rules_ = HeaderRules(request ? HeaderRules::Of::request : HeaderRules::Of::trailers);
    if (!request) return 0;
    self.last_call_ = self.connection_.now;
    self.streams_.try_emplace(frame->hd.stream_id, self.shared_, frame->hd.stream_id);
    return 0;
  }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_bytes, const std::uint8_t* value, std::size_t value_bytes,
                       std::uint8_t, void* session) {
    const std::string_view field(reinterpret_cast<const char*>(name), name_bytes);
    const std::string_view text(reinterpret_cast<const char*>(value), value_bytes);
    if (!of(session).rules_.allow(field, text)) {
      of(session).refuse_malformed(frame->hd.stream_id);
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;  // the rest of the head is passed over
    }
    // What follows the request in trailers means nothing to gRPC.
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    if (Http2Stream* stream = of(session).find(frame->hd.stream_id)) {
      stream->on_header(field, text);
    }
    return 0;
  }
  static int on_data(nghttp2_session* http, std::uint8_t, std::int32_t id,
                     const std::uint8_t* bytes, std::size_t size_bytes, void* session) {
    if (Http2Stream* stream = of(session).find(id)) {
      stream->on_body({reinterpret_cast<const char*>(bytes), size_bytes});
    } else {
      ::nghttp2_session_consume_connection(http, size_bytes);
    }
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* session) {
    of(session).on_frame(*frame);
    return 0;
  }
  static int on_frame_sent(nghttp2_session*, const nghttp2_frame* frame, void* session) {
    of(session).on_frame_sent(*frame);
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t, void* session) {
    of(session).on_close(id);
    return 0;
  }
  static int send_data(nghttp2_session*, nghttp2_frame*, const std::uint8_t* head,
                       std::size_t size_bytes, nghttp2_data_source* source, void*) {
    static_cast<Http2Stream*>(source->ptr)
        ->write_frame({reinterpret_cast<const char*>(head), frame_head_bytes}, size_bytes);
    // Lets produce() look at what it has.
    return NGHTTP2_ERR_PAUSE;
  }

  // One for all sessions.
  static const nghttp2_session_callbacks* all() {
    static const nghttp2_session_callbacks* made = [] {
      nghttp2_session_callbacks* callbacks = nullptr;
      const int failed = ::nghttp2_session_callbacks_new(&callbacks);
      ASPEN_ASSERT(failed == 0);
      ::nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_begin_frame);
      ::nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
      ::nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
      ::nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
      ::nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
      ::nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
      ::nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
      ::nghttp2_session_callbacks_set_send_data_callback(callbacks, send_data);
      return callbacks;
    }();
    return made;
  }

  static const nghttp2_option* options() {
    static const nghttp2_option* made = [] {
      nghttp2_option* option = nullptr;
      const int failed = ::nghttp2_option_new(&option);
      ASPEN_ASSERT(failed == 0);
      ::nghttp2_option_set_no_auto_window_update(option, 1);
      // etcd's clients name an authority that HTTP would refuse; HeaderRules checks the rest.
      ::nghttp2_option_set_no_http_messaging(option, 1);
      ::nghttp2_option_set_no_closed_streams(option, 1);
      ::nghttp2_option_set_stream_reset_rate_limit(option, resets_at_once_max,
                                                   resets_per_second_max);
#if NGHTTP2_VERSION_NUM >= 0x014300
      // 1.67 and 1.68 count each DATA frame that was under way for a refused request.
      ::nghttp2_option_set_glitch_rate_limit(option, resets_at_once_max * frames_per_window,
                                             resets_per_second_max * frames_per_window);
#endif
      return option;
    }();
    return made;
  }
};

Http2Session::Http2Session(ConnectionState connection, Instant now, const Keepalive& keepalive)
    : connection_(std::move(connection)),
      keepalive_(keepalive),
      last_received_(now),
      last_call_(now),
      last_stall_check_(now),
      last_ping_(now - 2 * idle_ping_interval_min),
      idle_frames_left_(idle_frames_at_once) {
  connection_.now = now;
  const int failed =
      ::nghttp2_session_server_new2(&shared_.session, Callbacks::all(), this, Callbacks::options());
  ASPEN_ASSERT(failed == 0);
  const nghttp2_settings_entry settings[] = {
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits::grpc_streams_per_connection_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window_bytes},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, headers_bytes_max},
  };
  ::nghttp2_submit_settings(shared_.session, NGHTTP2_FLAG_NONE, settings, std::size(settings));
  ::nghttp2_session_set_local_window_size(shared_.session, NGHTTP2_FLAG_NONE, 0,
                                          connection_window_bytes);
}

Http2Session::~Http2Session() {
  streams_.clear();
  ::nghttp2_session_del(shared_.session);
}

// ---- bytes

void Http2Session::receive(std::string_view bytes, Instant now) {
  connection_.now = last_received_ = now;
  if (rejected_ || broken_) return;
  const ssize_t taken = ::nghttp2_session_mem_recv(
      shared_.session, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  // The client does not speak HTTP/2, or floods: there is nothing to say to it.
  if (taken < 0) broken_ = true;
}

bool Http2Session::produce(std::string& output, std::size_t bytes_max) {
  shared_.output = &output;
  shared_.output_bytes_max = bytes_max;
  bool more = true;
  while (more && output.size() < bytes_max && !broken_ && !goaway_sent_) {
    const std::size_t before = output.size();
    const std::uint8_t* bytes = nullptr;
    const ssize_t made = ::nghttp2_session_mem_send(shared_.session, &bytes);
    if (made > 0) {
      output.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(made));
    }
    broken_ = made < 0;
    more = output.size() > before;
  }
  shared_.output = nullptr;
  return more && !broken_ && !goaway_sent_;
}

bool Http2Session::over() const {
  if (broken_) return true;
  if (rejected_) return goaway_sent_;
  return ::nghttp2_session_want_write(shared_.session) == 0 &&
         ::nghttp2_session_want_read(shared_.session) == 0;
}

// ---- frames

Http2Stream* Http2Session::find(std::int32_t id) {
  if (current_ != nullptr && current_->id() == id) return current_;
  const auto found = streams_.find(id);
  current_ = found == streams_.end() ? nullptr : &found->second;
  return current_;
}

void Http2Session::erase(std::int32_t id) {
  streams_.erase(id);
  current_ = nullptr;
}

void Http2Session::count_frame(const nghttp2_frame_hd& head) {
  if (carries(head)) {
    idle_frames_left_ = std::min(idle_frames_left_ + idle_frames_for_others, idle_frames_max);
  } else if (!bounded_elsewhere(head) && --idle_frames_left_ < 0) {
    reject_client("too_many_idle_frames");
  }
}

void Http2Session::on_frame(const nghttp2_frame& frame) {
  if (frame.hd.type == NGHTTP2_PING) return on_ping(frame);
  if (Http2Stream* stream = find(frame.hd.stream_id)) on_request_frame(*stream, frame);
}

void Http2Session::on_request_frame(Http2Stream& stream, const nghttp2_frame& frame) {
  if (frame.hd.type != NGHTTP2_HEADERS && frame.hd.type != NGHTTP2_DATA) return;
  const bool ends = (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  if (frame.hd.type == NGHTTP2_HEADERS) {
    const bool request = frame.headers.cat == NGHTTP2_HCAT_REQUEST;
    if (!rules_.complete() || (!request && !ends)) return refuse_malformed(frame.hd.stream_id);
    if (request) stream.on_headers_end();
  }
  if (ends) stream.on_request_end();
}

void Http2Session::refuse_malformed(std::int32_t id) {
  reset(id, NGHTTP2_PROTOCOL_ERROR);
  erase(id);
}

void Http2Session::on_frame_sent(const nghttp2_frame& frame) {
  if (frame.hd.type == NGHTTP2_GOAWAY) goaway_sent_ = rejected_;
  if (frame.hd.type != NGHTTP2_HEADERS && frame.hd.type != NGHTTP2_DATA) return;
  answered_ = true;
  count_frame(frame.hd);
  if ((frame.hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return;
  if (Http2Stream* stream = find(frame.hd.stream_id)) stream->on_end_sent();
  if (connection_.closing) go_away();
}

void Http2Session::on_close(std::int32_t id) {
  last_call_ = connection_.now;
  erase(id);
}

// As go-grpc counts them, which etcd's server is made of.
void Http2Session::on_ping(const nghttp2_frame& frame) {
  if ((frame.hd.flags & NGHTTP2_FLAG_ACK) != 0) {
    const bool asked = std::exchange(pinged_, std::nullopt).has_value();
    if (asked) ++idle_frames_left_;  // an answer is not part of a flood
    if (asked && going_away_) send_final_goaway();
    return;
  }
  // nghttp2 still ends a flood of pings whose answers the client does not read.
  if (keepalive_.min_time == Duration::zero()) return;
  const Duration since = connection_.now - std::exchange(last_ping_, connection_.now);
  if (std::exchange(answered_, false)) {
    ping_strikes_ = 0;
    return;
  }
  if (since < (streams_.empty() ? idle_ping_interval_min : keepalive_.min_time)) ++ping_strikes_;
  if (ping_strikes_ > ping_strikes_max) reject_client("too_many_pings");
}

void Http2Session::reject_client(std::string_view why) {
  if (std::exchange(rejected_, true)) return;
  ::nghttp2_submit_goaway(shared_.session, NGHTTP2_FLAG_NONE,
                          ::nghttp2_session_get_last_proc_stream_id(shared_.session),
                          NGHTTP2_ENHANCE_YOUR_CALM,
                          reinterpret_cast<const std::uint8_t*>(why.data()), why.size());
}

// ---- the end

// The client may have sent more calls before it hears of it; the answer to the ping tells that it
// has.
void Http2Session::go_away() {
  if (std::exchange(going_away_, true)) return;
  ::nghttp2_submit_shutdown_notice(shared_.session);
  ping();
  connection_.on_output();
}

// What the client has sent until now is the last.
void Http2Session::send_final_goaway() {
  if (connection_.misdirected) {
    for (auto& [_, stream] : streams_) stream.on_misdirected();
  }
  ::nghttp2_submit_goaway(shared_.session, NGHTTP2_FLAG_NONE,
                          ::nghttp2_session_get_last_proc_stream_id(shared_.session),
                          NGHTTP2_NO_ERROR, nullptr, 0);
  connection_.on_output();
}

void Http2Session::cancel_requests() {
  for (auto& [_, stream] : streams_) stream.on_stop();
  connection_.on_output();
}

void Http2Session::ping() {
  pinged_ = connection_.now;
  ::nghttp2_submit_ping(shared_.session, NGHTTP2_FLAG_NONE, nullptr);
}

// ---- time

// Any frame shows that the client is alive; the ping may be queued behind much data.
Instant Http2Session::ping_deadline() const {
  return std::max(*pinged_, last_received_) + keepalive_.timeout;
}

Instant Http2Session::due() const {
  Instant first = last_received_ + keepalive_.interval;
  if (pinged_) first = going_away_ ? *pinged_ + goaway_time : ping_deadline();
  if (streams_.empty() && !going_away_) first = std::min(first, last_call_ + idle_time_max);
  if (shared_.next_deadline != Instant::never()) {
    first = std::min(first, shared_.next_deadline + late_time);
  }
  if (shared_.awaited > 0) first = std::min(first, last_stall_check_ + stall_time);
  return first;
}

void Http2Session::on_time(Instant now) {
  connection_.now = now;
  if (shared_.next_deadline != Instant::never() && now >= shared_.next_deadline + late_time) {
    reset_expired_streams();
  }
  if (now >= last_stall_check_ + stall_time) reset_stalled_streams();
  if (pinged_ && going_away_) {
    if (now < *pinged_ + goaway_time) return;
    pinged_.reset();
    send_final_goaway();
  } else if (pinged_) {
    broken_ = broken_ || now >= ping_deadline();
  } else if (streams_.empty() && !going_away_ && now >= last_call_ + idle_time_max) {
    go_away();
  } else if (now >= last_received_ + keepalive_.interval) {
    ping();
    connection_.on_output();
  }
}

void Http2Session::reset_expired_streams() {
  shared_.next_deadline = Instant::never();
  for (const auto& [id, stream] : streams_) {
    const Instant deadline = stream.deadline();
    if (deadline == Instant::never()) continue;
    if (connection_.now >= deadline + late_time) {
      reset(id);
    } else {
      shared_.next_deadline = std::min(shared_.next_deadline, deadline);
    }
  }
}

void Http2Session::reset_stalled_streams() {
  last_stall_check_ = connection_.now;
  if (shared_.awaited == 0) return;
  for (auto next = streams_.begin(); next != streams_.end();) {
    Http2Stream& stream = (next++)->second;
    if (!stream.stalled()) continue;
    reset(stream.id());
    // Frees the response at once: behind a full socket, the reset may never leave.
    on_close(stream.id());
  }
}

void Http2Session::reset(std::int32_t id, std::uint32_t why) {
  ::nghttp2_submit_rst_stream(shared_.session, NGHTTP2_FLAG_NONE, id, why);
  connection_.on_output();
}

}  // namespace aspen::net::http
