// ngtcp2 with one interface for its releases 0.12 and 1.x. The two speak the same QUIC version 1;
// they differ in the names and fields below.
#pragma once

#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>

#include <cstdint>
#include <span>

namespace aspen::net::quic::ngtcp2 {

#if NGTCP2_VERSION_NUM >= 0x010000

using CloseError = ngtcp2_ccerr;
inline constexpr auto transport_close = NGTCP2_CCERR_TYPE_TRANSPORT;
inline constexpr auto set_application_error = &::ngtcp2_ccerr_set_application_error;
inline constexpr auto set_library_error = &::ngtcp2_ccerr_set_liberr;
inline constexpr auto set_tls_alert = &::ngtcp2_ccerr_set_tls_alert;

[[nodiscard]] inline CloseError close_error_of_peer(ngtcp2_conn* connection) {
  return *::ngtcp2_conn_get_ccerr(connection);
}
[[nodiscard]] inline std::span<const std::uint8_t> token_of(const ngtcp2_pkt_hd& header) {
  return {header.token, header.tokenlen};
}
inline void set_retry_token(ngtcp2_settings& settings, const ngtcp2_pkt_hd& header) {
  settings.token = header.token;
  settings.tokenlen = header.tokenlen;
  settings.token_type = NGTCP2_TOKEN_TYPE_RETRY;
}
inline void set_original_id(ngtcp2_transport_params& parameters, const ngtcp2_cid& id) {
  parameters.original_dcid = id;
  parameters.original_dcid_present = 1;
}
inline void stop_reading(ngtcp2_conn* connection, std::int64_t stream, std::uint64_t code) {
  static_cast<void>(::ngtcp2_conn_shutdown_stream_read(connection, 0, stream, code));
}

#else

using CloseError = ngtcp2_connection_close_error;
inline constexpr auto transport_close = NGTCP2_CONNECTION_CLOSE_ERROR_CODE_TYPE_TRANSPORT;
inline constexpr auto set_application_error =
    &::ngtcp2_connection_close_error_set_application_error;
inline constexpr auto set_library_error =
    &::ngtcp2_connection_close_error_set_transport_error_liberr;
inline constexpr auto set_tls_alert =
    &::ngtcp2_connection_close_error_set_transport_error_tls_alert;

[[nodiscard]] inline CloseError close_error_of_peer(ngtcp2_conn* connection) {
  CloseError error{};
  ::ngtcp2_conn_get_connection_close_error(connection, &error);
  return error;
}
[[nodiscard]] inline std::span<const std::uint8_t> token_of(const ngtcp2_pkt_hd& header) {
  return {header.token.base, header.token.len};
}
inline void set_retry_token(ngtcp2_settings& settings, const ngtcp2_pkt_hd& header) {
  settings.token = header.token;
}
inline void set_original_id(ngtcp2_transport_params& parameters, const ngtcp2_cid& id) {
  parameters.original_dcid = id;
}
inline void stop_reading(ngtcp2_conn* connection, std::int64_t stream, std::uint64_t code) {
  static_cast<void>(::ngtcp2_conn_shutdown_stream_read(connection, stream, code));
}

#endif

}  // namespace aspen::net::quic::ngtcp2
