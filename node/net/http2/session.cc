#include "node/net/http2/session.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::net::http2 {
namespace {

// etcd's: clients that ping more often than every 5 s, or at all while they ask for nothing, are
// sent away; a silent client is pinged after 2 h and given up 20 s later.
constexpr Duration ping_interval_min = std::chrono::seconds(5);
constexpr Duration idle_ping_interval_min = std::chrono::hours(2);
constexpr int ping_strikes_max = 2;
constexpr Duration silence_max = std::chrono::hours(2);
constexpr Duration ping_time = std::chrono::seconds(20);
// A client that is awake answers the farewell at once.
constexpr Duration farewell_time = std::chrono::seconds(1);
// A client that has asked for nothing for so long gives its place back, and connects again by
// itself when it needs to.
constexpr Duration idle_time_max = std::chrono::minutes(30);
// A client ends its call by itself when its time is over; this is for those that don't.
constexpr Duration late_time = std::chrono::seconds(1);

// Calls that wait for their client are looked at so often; nothing must have moved since.
constexpr Duration patience = std::chrono::seconds(30);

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

// As nghttp2 calls them: `session` is the Session.
struct Callbacks {
  static Session& of(void* session) { return *static_cast<Session*>(session); }

  static int on_begin_frame(nghttp2_session*, const nghttp2_frame_hd* head, void* session) {
    of(session).count_frame(*head);
    return 0;
  }
  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* session) {
    Session& self = of(session);
    const bool request = frame->headers.cat == NGHTTP2_HCAT_REQUEST;
    self.rules_ = HeadRules(request ? HeadRules::Of::request : HeadRules::Of::trailers);
    if (!request) return 0;
    self.last_call_ = self.home_.now;
    self.exchanges_.try_emplace(frame->hd.stream_id, self.home_, frame->hd.stream_id);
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
    if (Exchange* exchange = of(session).find(frame->hd.stream_id)) {
      exchange->on_field(field, text);
    }
    return 0;
  }
  static int on_data(nghttp2_session* http, std::uint8_t, std::int32_t stream,
                     const std::uint8_t* bytes, std::size_t size_bytes, void* session) {
    if (Exchange* exchange = of(session).find(stream)) {
      exchange->on_body({reinterpret_cast<const char*>(bytes), size_bytes});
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
  static int on_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* session) {
    of(session).on_close(stream);
    return 0;
  }
  static int send_data(nghttp2_session*, nghttp2_frame*, const std::uint8_t* head,
                       std::size_t size_bytes, nghttp2_data_source* source, void*) {
    static_cast<Exchange*>(source->ptr)
        ->put({reinterpret_cast<const char*>(head), frame_head_bytes}, size_bytes);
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
      // etcd's clients name an authority that HTTP would refuse; exchange.cc checks the rest.
      ::nghttp2_option_set_no_http_messaging(option, 1);
      ::nghttp2_option_set_no_closed_streams(option, 1);
      ::nghttp2_option_set_stream_reset_rate_limit(option, resets_at_once_max,
                                                   resets_per_second_max);
      return option;
    }();
    return made;
  }
};

Session::Session(Home home, Instant now)
    : home_(std::move(home)),
      last_received_(now),
      last_call_(now),
      last_look_(now),
      last_ping_(now - 2 * idle_ping_interval_min),
      idle_frames_left_(idle_frames_at_once) {
  home_.now = now;
  const int failed =
      ::nghttp2_session_server_new2(&home_.http, Callbacks::all(), this, Callbacks::options());
  ASPEN_ASSERT(failed == 0);
  const nghttp2_settings_entry settings[] = {
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits::grpc_streams_per_connection_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window_bytes},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, request_head_bytes_max},
  };
  ::nghttp2_submit_settings(home_.http, NGHTTP2_FLAG_NONE, settings, std::size(settings));
  ::nghttp2_session_set_local_window_size(home_.http, NGHTTP2_FLAG_NONE, 0,
                                          connection_window_bytes);
}

Session::~Session() {
  exchanges_.clear();
  ::nghttp2_session_del(home_.http);
}

// ---- bytes

void Session::receive(std::string_view bytes, Instant now) {
  home_.now = last_received_ = now;
  if (sent_away_ || broken_) return;
  const ssize_t taken = ::nghttp2_session_mem_recv(
      home_.http, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  // The client does not speak HTTP/2, or floods: there is nothing to say to it.
  if (taken < 0) broken_ = true;
}

bool Session::produce(std::string& output, std::size_t bytes_max) {
  home_.output = &output;
  bool more = true;
  while (more && output.size() < bytes_max && !broken_ && !told_) {
    const std::size_t before = output.size();
    const std::uint8_t* bytes = nullptr;
    const ssize_t made = ::nghttp2_session_mem_send(home_.http, &bytes);
    if (made > 0) {
      output.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(made));
    }
    broken_ = made < 0;
    more = output.size() > before;
  }
  home_.output = nullptr;
  return more && !broken_ && !told_;
}

bool Session::over() const {
  if (broken_) return true;
  if (sent_away_) return told_;
  return ::nghttp2_session_want_write(home_.http) == 0 &&
         ::nghttp2_session_want_read(home_.http) == 0;
}

// ---- frames

Exchange* Session::find(std::int32_t stream) {
  const auto found = exchanges_.find(stream);
  return found == exchanges_.end() ? nullptr : &found->second;
}

void Session::count_frame(const nghttp2_frame_hd& head) {
  if (carries(head)) {
    idle_frames_left_ = std::min(idle_frames_left_ + idle_frames_for_others, idle_frames_max);
  } else if (!bounded_elsewhere(head) && --idle_frames_left_ < 0) {
    send_away("too_many_idle_frames");
  }
}

void Session::on_frame(const nghttp2_frame& frame) {
  if (frame.hd.type == NGHTTP2_PING) return on_ping(frame);
  if (Exchange* exchange = find(frame.hd.stream_id)) on_request_frame(*exchange, frame);
}

void Session::on_request_frame(Exchange& exchange, const nghttp2_frame& frame) {
  if (frame.hd.type != NGHTTP2_HEADERS && frame.hd.type != NGHTTP2_DATA) return;
  const bool ends = (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  if (frame.hd.type == NGHTTP2_HEADERS) {
    const bool request = frame.headers.cat == NGHTTP2_HCAT_REQUEST;
    if (!rules_.complete() || (!request && !ends)) return refuse_malformed(frame.hd.stream_id);
    if (request) exchange.on_head();
  }
  if (ends) exchange.on_half_close();
}

void Session::refuse_malformed(std::int32_t stream) {
  reset(stream, NGHTTP2_PROTOCOL_ERROR);
  exchanges_.erase(stream);
}

void Session::on_frame_sent(const nghttp2_frame& frame) {
  if (frame.hd.type == NGHTTP2_GOAWAY) told_ = sent_away_;
  if (frame.hd.type != NGHTTP2_HEADERS && frame.hd.type != NGHTTP2_DATA) return;
  answered_ = true;
  count_frame(frame.hd);
  if ((frame.hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return;
  if (Exchange* exchange = find(frame.hd.stream_id)) exchange->on_end_sent();
  if (home_.farewell) go_away();
}

void Session::on_close(std::int32_t stream) {
  last_call_ = home_.now;
  exchanges_.erase(stream);
}

// As go-grpc counts them, which etcd's server is made of.
void Session::on_ping(const nghttp2_frame& frame) {
  if ((frame.hd.flags & NGHTTP2_FLAG_ACK) != 0) {
    const bool asked = std::exchange(pinged_, std::nullopt).has_value();
    if (asked && going_away_) close_to_calls();
    return;
  }
  const Duration since = home_.now - std::exchange(last_ping_, home_.now);
  if (std::exchange(answered_, false)) {
    ping_strikes_ = 0;
    return;
  }
  if (since < (exchanges_.empty() ? idle_ping_interval_min : ping_interval_min)) ++ping_strikes_;
  if (ping_strikes_ > ping_strikes_max) send_away("too_many_pings");
}

void Session::send_away(std::string_view why) {
  if (std::exchange(sent_away_, true)) return;
  ::nghttp2_submit_goaway(
      home_.http, NGHTTP2_FLAG_NONE, ::nghttp2_session_get_last_proc_stream_id(home_.http),
      NGHTTP2_ENHANCE_YOUR_CALM, reinterpret_cast<const std::uint8_t*>(why.data()), why.size());
}

// ---- the end

// The client may have sent more calls before it hears of it; the answer to the ping tells that it
// has.
void Session::go_away() {
  if (std::exchange(going_away_, true)) return;
  ::nghttp2_submit_shutdown_notice(home_.http);
  ping();
  home_.on_output();
}

// What the client has sent until now is the last.
void Session::close_to_calls() {
  ::nghttp2_submit_goaway(home_.http, NGHTTP2_FLAG_NONE,
                          ::nghttp2_session_get_last_proc_stream_id(home_.http), NGHTTP2_NO_ERROR,
                          nullptr, 0);
  home_.on_output();
}

void Session::cancel_all() {
  for (auto& [_, exchange] : exchanges_) exchange.on_stop();
  home_.on_output();
}

void Session::ping() {
  pinged_ = home_.now;
  ::nghttp2_submit_ping(home_.http, NGHTTP2_FLAG_NONE, nullptr);
}

// ---- time

Instant Session::due() const {
  Instant first = last_received_ + silence_max;
  if (pinged_) first = *pinged_ + (going_away_ ? farewell_time : ping_time);
  if (exchanges_.empty() && !going_away_) first = std::min(first, last_call_ + idle_time_max);
  if (home_.next_deadline != Instant::never()) {
    first = std::min(first, home_.next_deadline + late_time);
  }
  if (home_.awaited > 0) first = std::min(first, last_look_ + patience);
  return first;
}

void Session::on_time(Instant now) {
  home_.now = now;
  if (home_.next_deadline != Instant::never() && now >= home_.next_deadline + late_time) {
    end_late_calls();
  }
  if (now >= last_look_ + patience) end_stuck_calls();
  if (pinged_ && going_away_) {
    if (now < *pinged_ + farewell_time) return;
    pinged_.reset();
    close_to_calls();
  } else if (pinged_) {
    broken_ = broken_ || now >= *pinged_ + ping_time;
  } else if (exchanges_.empty() && !going_away_ && now >= last_call_ + idle_time_max) {
    go_away();
  } else if (now >= last_received_ + silence_max) {
    ping();
    home_.on_output();
  }
}

void Session::end_late_calls() {
  home_.next_deadline = Instant::never();
  for (const auto& [stream, exchange] : exchanges_) {
    const Instant deadline = exchange.deadline();
    if (deadline == Instant::never()) continue;
    if (home_.now >= deadline + late_time) {
      reset(stream);
    } else {
      home_.next_deadline = std::min(home_.next_deadline, deadline);
    }
  }
}

void Session::end_stuck_calls() {
  last_look_ = home_.now;
  if (home_.awaited == 0) return;
  for (auto& [stream, exchange] : exchanges_) {
    if (exchange.stuck()) reset(stream);
  }
}

void Session::reset(std::int32_t stream, std::uint32_t why) {
  ::nghttp2_submit_rst_stream(home_.http, NGHTTP2_FLAG_NONE, stream, why);
  home_.on_output();
}

}  // namespace aspen::net::http2
