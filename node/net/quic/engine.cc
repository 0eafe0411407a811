#include "node/net/quic/engine.h"

#include <ngtcp2/ngtcp2_crypto_gnutls.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "node/base/assert.h"
#include "node/net/tls/tls_context.h"
#include "node/net/tls/tls_stream.h"

namespace aspen::net::quic {

namespace {

// Its default, a third of a second, is for the other side of the world: a first datagram that is
// lost would be sent again after a second only, as in TCP.
constexpr Duration first_round_trip = std::chrono::milliseconds(25);
constexpr std::size_t first_id_bytes = 18;
constexpr std::size_t ids_max = 7;
constexpr std::string_view binding_label = "EXPORTER-aspen-stream";
constexpr std::uint64_t closed_code = 0;  // of our own: nothing is wrong

std::uint64_t to_ns(Instant at) {
  return static_cast<std::uint64_t>(at.ns);
}
std::uint64_t to_ns(Duration time) {
  return static_cast<std::uint64_t>(time.count());
}

ngtcp2_cid random_bytes(std::size_t size_bytes) {
  ngtcp2_cid id{};
  id.datalen = size_bytes;
  const int made = ::gnutls_rnd(GNUTLS_RND_RANDOM, id.data, size_bytes);
  ASPEN_ASSERT(made == 0);
  return id;
}

void make_reset_token(std::uint8_t* token, const Digest& secret, const ngtcp2_cid& id) {
  const int made =
      ::ngtcp2_crypto_generate_stateless_reset_token(token, secret.data(), secret.size(), &id);
  ASPEN_ASSERT(made == 0);
}

ngtcp2_settings settings_for(const Engine::Parts& parts) {
  ngtcp2_settings settings;
  ngtcp2_settings_default(&settings);
  settings.initial_ts = to_ns(parts.now);
  settings.initial_rtt = to_ns(first_round_trip);
  settings.max_tx_udp_payload_size = datagram_bytes_max;
  settings.handshake_timeout = to_ns(parts.options.handshake_timeout);
  return settings;
}

ngtcp2_transport_params parameters_for(const Engine::Parts& parts, Role role) {
  ngtcp2_transport_params parameters;
  ngtcp2_transport_params_default(&parameters);
  parameters.initial_max_streams_bidi = role == Role::accepts ? streams_max : 0;
  parameters.initial_max_stream_data_bidi_local = stream_window_bytes;
  parameters.initial_max_stream_data_bidi_remote = stream_window_bytes;
  parameters.initial_max_data = connection_window_bytes;
  parameters.max_idle_timeout = to_ns(parts.options.idle_timeout);
  parameters.active_connection_id_limit = ids_max;
  return parameters;
}

// Of either side.
Error words_for_alert(int alert) {
  constexpr int handshake_failure = 40;
  constexpr int unsupported_certificate = 43;
  if (alert != handshake_failure && alert != unsupported_certificate) {
    return tls::alert_error(alert);
  }
  return {Code::unauthenticated,
          "quic: only one of the two nodes uses certificates; set --peer-tls-cert, "
          "--peer-tls-key and --peer-tls-ca on all nodes or on none",
          static_cast<std::uint64_t>(alert)};
}

}  // namespace

ngtcp2_cid random_id() {
  return random_bytes(id_bytes);
}

// What ngtcp2 calls; `user` is the engine, `stream_user` a stream's Channel.
struct Engine::Calls {
  static Engine& engine(void* user) { return *static_cast<Engine*>(user); }

  static ngtcp2_conn* connection(ngtcp2_crypto_conn_ref* reference) {
    return engine(reference->user_data).connection_.get();
  }
  static int judge(gnutls_session_t session) {
    auto* reference = static_cast<ngtcp2_crypto_conn_ref*>(::gnutls_session_get_ptr(session));
    return engine(reference->user_data).judge_peer();
  }
  static void random(std::uint8_t* space, std::size_t size_bytes, const ngtcp2_rand_ctx*) {
    static_cast<void>(::gnutls_rnd(GNUTLS_RND_NONCE, space, size_bytes));
  }
  static int new_id(ngtcp2_conn*, ngtcp2_cid* id, std::uint8_t* token, std::size_t size_bytes,
                    void* user) {
    *id = random_bytes(size_bytes);
    make_reset_token(token, engine(user).reset_secret_, *id);
    engine(user).owner_.on_new_id(view(*id));
    return 0;
  }
  static int old_id(ngtcp2_conn*, const ngtcp2_cid* id, void* user) {
    engine(user).owner_.on_old_id(view(*id));
    return 0;
  }
  static int shaken(ngtcp2_conn*, void* user) {
    engine(user).shaken_ = true;
    return 0;
  }
  static int reset(ngtcp2_conn*, const ngtcp2_pkt_stateless_reset*, void* user) {
    engine(user).reset_ = true;
    return 0;
  }
  static int stream_open(ngtcp2_conn* connection, std::int64_t stream, void* user) {
    Channel* channel = engine(user).owner_.on_stream(stream);
    ASPEN_ASSERT(channel != nullptr);
    return ::ngtcp2_conn_set_stream_user_data(connection, stream, channel);
  }
  static int stream_bytes(ngtcp2_conn*, std::uint32_t flags, std::int64_t, std::uint64_t,
                          const std::uint8_t* bytes, std::size_t size_bytes, void* user,
                          void* stream_user) {
    const bool last = (flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0;
    engine(user).owner_.on_bytes(*static_cast<Channel*>(stream_user),
                                 {reinterpret_cast<const char*>(bytes), size_bytes}, last);
    return 0;
  }
  static int stream_acknowledged(ngtcp2_conn*, std::int64_t, std::uint64_t,
                                 std::uint64_t size_bytes, void* user, void* stream_user) {
    engine(user).owner_.on_acknowledged(*static_cast<Channel*>(stream_user), size_bytes);
    return 0;
  }
  // A stream that was reset before anything else came of it is known to nobody.
  static int stream_reset(ngtcp2_conn*, std::int64_t, std::uint64_t, std::uint64_t, void* user,
                          void* stream_user) {
    if (stream_user != nullptr) {
      engine(user).owner_.on_reset(*static_cast<Channel*>(stream_user));
    }
    return 0;
  }
  static int stream_credit(ngtcp2_conn*, std::int64_t, std::uint64_t, void* user,
                           void* stream_user) {
    engine(user).owner_.on_credit(*static_cast<Channel*>(stream_user));
    return 0;
  }
  static int stream_closed(ngtcp2_conn* connection, std::uint32_t, std::int64_t stream,
                           std::uint64_t, void* user, void* stream_user) {
    engine(user).owner_.on_closed(*static_cast<Channel*>(stream_user));
    if (::ngtcp2_conn_is_local_stream(connection, stream) == 0) {
      ::ngtcp2_conn_extend_max_streams_bidi(connection, 1);
    }
    return 0;
  }

  static ngtcp2_callbacks all() {
    ngtcp2_callbacks calls{};
    calls.client_initial = &::ngtcp2_crypto_client_initial_cb;
    calls.recv_client_initial = &::ngtcp2_crypto_recv_client_initial_cb;
    calls.recv_crypto_data = &::ngtcp2_crypto_recv_crypto_data_cb;
    calls.encrypt = &::ngtcp2_crypto_encrypt_cb;
    calls.decrypt = &::ngtcp2_crypto_decrypt_cb;
    calls.hp_mask = &::ngtcp2_crypto_hp_mask_cb;
    calls.recv_retry = &::ngtcp2_crypto_recv_retry_cb;
    calls.update_key = &::ngtcp2_crypto_update_key_cb;
    calls.delete_crypto_aead_ctx = &::ngtcp2_crypto_delete_crypto_aead_ctx_cb;
    calls.delete_crypto_cipher_ctx = &::ngtcp2_crypto_delete_crypto_cipher_ctx_cb;
    calls.get_path_challenge_data = &::ngtcp2_crypto_get_path_challenge_data_cb;
    calls.version_negotiation = &::ngtcp2_crypto_version_negotiation_cb;
    calls.rand = &random;
    calls.get_new_connection_id = &new_id;
    calls.remove_connection_id = &old_id;
    calls.handshake_completed = &shaken;
    calls.recv_stateless_reset = &reset;
    calls.stream_open = &stream_open;
    calls.recv_stream_data = &stream_bytes;
    calls.acked_stream_data_offset = &stream_acknowledged;
    calls.stream_reset = &stream_reset;
    calls.extend_max_stream_data = &stream_credit;
    calls.stream_close = &stream_closed;
    return calls;
  }
};

// ---- beginning

Engine::Engine(const Parts& parts, Role role)
    : owner_(parts.owner),
      credentials_(parts.credentials),
      reset_secret_(parts.reset_secret),
      role_(role),
      session_(credentials_->make_session(role)),
      latest_(parts.now) {
  ::ngtcp2_path_storage_zero(&path_);
  ngtcp2::set_application_error(&farewell_, closed_code, nullptr, 0);
  reference_ = {&Calls::connection, this};
  ::gnutls_session_set_ptr(session_.get(), &reference_);
  ::gnutls_session_set_verify_function(session_.get(), &Calls::judge);
  const int configured = role == Role::accepts
                             ? ::ngtcp2_crypto_gnutls_configure_server_session(session_.get())
                             : ::ngtcp2_crypto_gnutls_configure_client_session(session_.get());
  ASPEN_ASSERT(configured == 0);
}

Engine::~Engine() = default;

std::unique_ptr<Engine> Engine::dial(const Parts& parts, const ngtcp2_path& path,
                                     const std::optional<PublicKey>& expected) {
  std::unique_ptr<Engine> engine(new Engine(parts, Role::dials));
  engine->expected_ = expected;
  const ngtcp2_callbacks calls = Calls::all();
  const ngtcp2_settings settings = settings_for(parts);
  const ngtcp2_transport_params parameters = parameters_for(parts, Role::dials);
  const ngtcp2_cid theirs = random_bytes(first_id_bytes);
  const ngtcp2_cid ours = random_id();
  ngtcp2_conn* connection = nullptr;
  const int made = ngtcp2_conn_client_new(&connection, &theirs, &ours, &path, NGTCP2_PROTO_VER_V1,
                                          &calls, &settings, &parameters, nullptr, engine.get());
  if (made != 0) return nullptr;
  engine->connection_.reset(connection);
  ::ngtcp2_conn_set_tls_native_handle(connection, engine->session_.get());
  ::ngtcp2_conn_set_keep_alive_timeout(connection, to_ns(parts.options.keep_alive));
  return engine;
}

std::unique_ptr<Engine> Engine::accept(const Parts& parts, const ngtcp2_path& path,
                                       const Caller& caller) {
  std::unique_ptr<Engine> engine(new Engine(parts, Role::accepts));
  const ngtcp2_callbacks calls = Calls::all();
  ngtcp2_settings settings = settings_for(parts);
  ngtcp2_transport_params parameters = parameters_for(parts, Role::accepts);
  ngtcp2::set_original_id(parameters, caller.original_id);
  if (caller.retried) {
    ngtcp2::set_retry_token(settings, caller.header);
    parameters.retry_scid = caller.header.dcid;
    parameters.retry_scid_present = 1;
  }
  const ngtcp2_cid ours = random_id();
  make_reset_token(parameters.stateless_reset_token, parts.reset_secret, ours);
  parameters.stateless_reset_token_present = 1;
  ngtcp2_conn* connection = nullptr;
  const int made =
      ngtcp2_conn_server_new(&connection, &caller.header.scid, &ours, &path, caller.header.version,
                             &calls, &settings, &parameters, nullptr, engine.get());
  if (made != 0) return nullptr;
  engine->connection_.reset(connection);
  ::ngtcp2_conn_set_tls_native_handle(connection, engine->session_.get());
  ::ngtcp2_conn_set_keep_alive_timeout(connection, to_ns(parts.options.keep_alive));
  // Until it knows ours, the caller goes on with the one that it has chosen.
  parts.owner.on_new_id(view(ours));
  parts.owner.on_new_id(view(caller.header.dcid));
  return engine;
}

int Engine::judge_peer() {
  tl::expected<Shown, Refused> shown = credentials_->judge(session_.get(), {role_, expected_});
  if (shown) {
    shown_ = std::move(*shown);
    return 0;
  }
  refused_ = shown.error();
  return GNUTLS_E_CERTIFICATE_ERROR;
}

std::optional<Ending> Engine::end_if_revoked(const std::shared_ptr<const Credentials>& current) {
  ASPEN_ASSERT(shaken_);
  if (current == checked_by_) return std::nullopt;
  checked_by_ = current;
  if (!current->revokes(session_.get())) return std::nullopt;
  constexpr long revoked = X509_V_ERR_CERT_REVOKED;
  refused_ = Refused{tls::chain_error(revoked), tls::alert_for(revoked)};
  return refused_handshake();
}

// ---- datagrams and time

// A batch of datagrams shares one reading of the clock, which may be older than this engine or than
// its last call. ngtcp2 1.x aborts if time goes backwards.
ngtcp2_tstamp Engine::timestamp(Instant now) noexcept {
  latest_ = std::max(latest_, now);
  return to_ns(latest_);
}

std::optional<Ending> Engine::receive(std::span<const std::uint8_t> datagram,
                                      const ngtcp2_path& path, Instant now) {
  const int result = ngtcp2_conn_read_pkt(connection_.get(), &path, nullptr, datagram.data(),
                                          datagram.size(), timestamp(now));
  if (result == 0) return std::nullopt;
  return ending_of(result);
}

Instant Engine::expiry() const noexcept {
  const std::uint64_t at = ::ngtcp2_conn_get_expiry(connection_.get());
  return at >= to_ns(Instant::never()) ? Instant::never() : Instant{static_cast<std::int64_t>(at)};
}

std::optional<Ending> Engine::on_time(Instant now) {
  const int result = ::ngtcp2_conn_handle_expiry(connection_.get(), timestamp(now));
  if (result == 0) return std::nullopt;
  return ending_of(result);
}

Engine::Written Engine::write(std::span<std::uint8_t> space, const Offer& offer, Instant now) {
  ngtcp2_ssize taken = -1;
  const std::uint32_t flags =
      offer.last ? NGTCP2_WRITE_STREAM_FLAG_FIN : NGTCP2_WRITE_STREAM_FLAG_NONE;
  const ngtcp2_ssize written = ngtcp2_conn_writev_stream(
      connection_.get(), &path_.path, nullptr, space.data(), space.size(), &taken, flags,
      offer.stream, offer.bytes.data(), offer.bytes.size(), timestamp(now));
  Written result;
  if (written >= 0) {
    result.datagram_bytes = static_cast<std::size_t>(written);
    if (taken >= 0) result.fate = Fate::taken;
    if (taken > 0) result.taken = static_cast<std::size_t>(taken);
  } else if (written == NGTCP2_ERR_STREAM_DATA_BLOCKED) {
    result.fate = Fate::blocked;
  } else if (written == NGTCP2_ERR_STREAM_SHUT_WR || written == NGTCP2_ERR_STREAM_NOT_FOUND) {
    result.fate = Fate::refused;
  } else {
    result.ending = ending_of(static_cast<int>(written));
  }
  return result;
}

std::size_t Engine::write_farewell(std::span<std::uint8_t> space, Instant now) {
  const ngtcp2_ssize written =
      ngtcp2_conn_write_connection_close(connection_.get(), &path_.path, nullptr, space.data(),
                                         space.size(), &farewell_, timestamp(now));
  return written > 0 ? static_cast<std::size_t>(written) : 0;
}

// ---- streams

std::int64_t Engine::open_stream(Channel& channel) {
  ASPEN_ASSERT(shaken_);
  std::int64_t stream = -1;
  const int opened = ::ngtcp2_conn_open_bidi_stream(connection_.get(), &stream, &channel);
  return opened == 0 ? stream : -1;
}

void Engine::extend(std::int64_t stream, std::size_t bytes) {
  static_cast<void>(::ngtcp2_conn_extend_max_stream_offset(connection_.get(), stream, bytes));
  ::ngtcp2_conn_extend_max_offset(connection_.get(), bytes);
}

void Engine::stop_reading(std::int64_t stream) {
  ngtcp2::stop_reading(connection_.get(), stream, closed_code);
}

// The number of the stream is part of it: what is proved over one stream holds for that one alone.
std::unique_ptr<StreamIdentity> Engine::identity(std::int64_t stream) const {
  ASPEN_ASSERT(shaken_ && shown_.has_value());
  std::array<char, 8> number{};
  for (std::size_t i = 0; i < number.size(); ++i) {
    number[i] = static_cast<char>(static_cast<std::uint64_t>(stream) >> (8 * i));
  }
  std::string binding(tls::binding_bytes, '\0');
  const int exported =
      ::gnutls_prf_rfc5705(session_.get(), binding_label.size(), binding_label.data(),
                           number.size(), number.data(), binding.size(), binding.data());
  ASPEN_ASSERT(exported == 0);
  return make_identity(*shown_, std::move(binding));
}

// ---- the end

Ending Engine::ending_of(int error) {
  const Code lost = shaken_ ? Code::connection_lost : Code::unavailable;
  switch (error) {
    case NGTCP2_ERR_DRAINING:
    case NGTCP2_ERR_CLOSING:
      return ending_by_peer();
    case NGTCP2_ERR_CRYPTO:
      return refused_handshake();
    case NGTCP2_ERR_RETRY:
    case NGTCP2_ERR_DROP_CONN:
      return {{lost, "quic: invalid initial packet"}, true};
    case NGTCP2_ERR_IDLE_CLOSE:
      return {{lost, "quic: idle timeout: the peer stopped responding", ETIMEDOUT}, true};
    case NGTCP2_ERR_HANDSHAKE_TIMEOUT:
      return {{lost, "quic: the handshake timed out", ETIMEDOUT}, true};
    case NGTCP2_ERR_RECV_VERSION_NEGOTIATION:
      return {{lost, "quic: the peer does not support QUIC version 1", EPROTO}, true};
    default:
      break;
  }
  ngtcp2::set_library_error(&farewell_, error, nullptr, 0);
  return {{lost, "quic: the connection failed", static_cast<std::uint64_t>(-std::int64_t{error})}};
}

Ending Engine::ending_by_peer() {
  const Code lost = shaken_ ? Code::connection_lost : Code::unavailable;
  if (reset_) {
    return {{lost, "quic: connection reset: the peer has restarted", ECONNRESET}, true};
  }
  const ngtcp2::CloseError why = ngtcp2::close_error_of_peer(connection_.get());
  const std::uint64_t code = why.error_code;
  const bool by_quic = why.type == ngtcp2::transport_close;
  if (!by_quic || code == NGTCP2_NO_ERROR)
    return {{lost, "quic: connection closed by the peer", code}, true};
  if (code == NGTCP2_CONNECTION_REFUSED) {
    return {{lost, "quic: connection refused: the peer has too many connections", EBUSY}, true};
  }
  if (code < NGTCP2_CRYPTO_ERROR || code > NGTCP2_CRYPTO_ERROR + 0xff) {
    return {{lost, "quic: the peer closed the connection with an error", code}, true};
  }
  const int alert = static_cast<int>(code - NGTCP2_CRYPTO_ERROR);
  return {words_for_alert(alert), true};
}

// By this side: of the certificate, or because the two have nothing in common.
Ending Engine::refused_handshake() {
  const std::uint8_t alert =
      refused_.has_value() ? refused_->alert : ::ngtcp2_conn_get_tls_alert(connection_.get());
  ngtcp2::set_tls_alert(&farewell_, alert, nullptr, 0);
  return {refused_.has_value() ? refused_->error : words_for_alert(alert)};
}

}  // namespace aspen::net::quic
