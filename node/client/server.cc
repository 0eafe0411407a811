#include "node/client/server.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/rpc_method.h>
#include <grpcpp/security/credentials.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/net/tls/server_check.h"
#include "node/wire/etcd_names.h"

namespace aspen::client {
namespace {

// A dead endpoint answers a connection attempt at once on most networks; one that does not may not
// use up the whole deadline.
constexpr Duration connect_wait_max = std::chrono::seconds(2);

// Nodes restart at another address of the same name.
constexpr int resolution_interval_ms = 1'000;
constexpr int reconnect_first_ms = 200;
constexpr int reconnect_max_ms = 2'000;
// A server that is gone without a word, such as a pod whose network is taken down, is noticed when
// it acknowledges nothing for so long, or on a quiet connection by a ping.
constexpr int ping_interval_ms = 10'000;
constexpr int silence_max_ms = 2'000;

std::string_view trailer(const ::grpc::ClientContext& context, const char* name) {
  const auto& metadata = context.GetServerTrailingMetadata();
  const auto found = metadata.find(name);
  return found == metadata.end() ? ""
                                 : std::string_view(found->second.data(), found->second.size());
}

// Code::ok if the answer is not from one of our servers.
Code code_of(const ::grpc::ClientContext& context) {
  const std::string_view name = trailer(context, wire::code_metadata);
  for (int number = 1; number <= static_cast<int>(Code::corrupt); ++number) {
    if (to_string(static_cast<Code>(number)) == name) return static_cast<Code>(number);
  }
  return Code::ok;
}

// Where nobody names a Code the status decides; what may come from a broken connection, or from
// etcd for either reason, is unknown.
Conclusion conclusion_of(const ::grpc::Status& status, Code code) {
  if (code != Code::ok) {
    return outcome_unknown(code) ? Conclusion::unknown : Conclusion::refused;
  }
  switch (static_cast<int>(status.error_code())) {
    case ::grpc::StatusCode::UNAVAILABLE:
    case ::grpc::StatusCode::UNKNOWN:
    case ::grpc::StatusCode::DEADLINE_EXCEEDED:
    case ::grpc::StatusCode::CANCELLED:
    case ::grpc::StatusCode::INTERNAL:
      return Conclusion::unknown;
    default:
      return Conclusion::refused;
  }
}

// gRPC's own words say nothing to people.
std::string words_of(const ::grpc::Status& status, Code code) {
  const ::grpc::StatusCode number = status.error_code();
  if (code == Code::ok && number == ::grpc::StatusCode::DEADLINE_EXCEEDED) {
    return "request timed out";
  }
  if (code == Code::ok && number == ::grpc::StatusCode::UNIMPLEMENTED) {
    return "the server does not have this call: it must be Aspen 0.5.0 or newer: " +
           status.error_message();
  }
  return status.error_message();
}

Outcome<std::string> read(const std::string& path, const std::string& otherwise) {
  if (path.empty()) return otherwise;
  std::ifstream file(path, std::ios::binary);
  if (!file) return refused("cannot read " + path);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

bool has_certificate(const Credentials& credentials) {
  return !credentials.cert_file.empty() || !credentials.cert.empty();
}

// Without a CA certificate the machine's roots are trusted.
Outcome<std::shared_ptr<::grpc::ChannelCredentials>> load_tls(const Credentials& credentials) {
  const auto ca = read(credentials.ca_file, credentials.ca);
  const auto cert = read(credentials.cert_file, credentials.cert);
  const auto key = read(credentials.key_file, credentials.key);
  for (const auto* part : {&ca, &cert, &key}) {
    if (!*part) return tl::unexpected(part->error());
  }
  const bool has_cert = has_certificate(credentials);
  const bool has_key = !credentials.key_file.empty() || !credentials.key.empty();
  if (has_cert != has_key) {
    return refused("a client certificate and its key must be given together");
  }
  const std::string anchors = net::tls::without_invalid_cas(*ca);
  if (anchors.empty() && !ca->empty())
    return refused("the CA file has no usable certificate: an intermediate CA needs CA:TRUE");
  return ::grpc::SslCredentials({anchors, *key, *cert});
}

// The scheme decides; without one TLS is meant where a certificate is given. To speak plaintext
// although one is given would give away what it is to protect.
Outcome<Security> security_of(const Endpoint& endpoint, const Credentials& credentials) {
  const bool certified = !credentials.ca_file.empty() || !credentials.cert_file.empty() ||
                         !credentials.key_file.empty() || !credentials.ca.empty() ||
                         !credentials.cert.empty() || !credentials.key.empty();
  if (endpoint.scheme == Scheme::https) return Security::tls;
  if (!certified) return Security::plain;
  if (endpoint.scheme == Scheme::none) return Security::tls;
  return refused("TLS certificates cannot be used with " + endpoint.text() + ": use https://");
}

// gRPC tells why a server cannot be reached to a call that does not wait.
std::string why_not_connected(Server& server) {
  std::string said;
  if (server.channel->GetState(false) == GRPC_CHANNEL_TRANSIENT_FAILURE) {
    ::grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + connect_wait_max);
    aspen::v1::PingResponse response;
    said = call_unary(server, context, aspen::v1::PingRequest(), response).error_message();
  }
  if (!server.proxy && said.find("certificate verify failed") != std::string::npos) {
    if (std::string why = net::tls::why_untrusted(server.name, server.ca_pem); !why.empty())
      return why;
  }
  if (!server.proxy) return why_unreachable(said, server.security, server.shown);
  return why_unreachable_by_proxy(said, server.security, server.shown) + "; " +
         server.proxy->variable + " selects the proxy " + server.proxy->address +
         ", which hosts in NO_PROXY bypass";
}

// A failed connection attempt ends the wait early: a refused port need not wait for its retry.
bool is_connected(Server& server, SystemTime by) {
  grpc_connectivity_state state = server.channel->GetState(true);
  while (state != GRPC_CHANNEL_READY) {
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN) return false;
    if (!server.channel->WaitForStateChange(state, by)) return false;
    state = server.channel->GetState(true);
  }
  return true;
}

// The channel's target is the proxy. These are the arguments that gRPC's proxy mapper would set;
// the mapper itself is off, because it applies no_proxy by other rules.
void add_tunnel(const HttpProxy& proxy, ::grpc::ChannelArguments& arguments) {
  arguments.SetString("grpc.http_connect_server", proxy.destination);
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, proxy.destination);  // which TLS verifies
  if (proxy.credentials.empty()) return;
  arguments.SetString("grpc.http_connect_headers",
                      "Proxy-Authorization:Basic " + encode_base64(proxy.credentials));
}

::grpc::ChannelArguments channel_arguments(const std::optional<HttpProxy>& proxy) {
  ::grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  if (proxy) add_tunnel(*proxy, arguments);
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, resolution_interval_ms);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, reconnect_first_ms);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, reconnect_max_ms);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, reconnect_max_ms);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, ping_interval_ms);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, silence_max_ms);
  // As long as a call is open: a watch may be silent for hours.
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  return arguments;
}

}  // namespace

Outcome<std::unique_ptr<Servers>> open_servers(const Options& options) {
  if (options.endpoints.empty()) return refused("no endpoint was given");
  auto servers = std::make_unique<Servers>(options.credentials);
  servers->timeout = options.timeout;
  servers->transport = options.transport;
  if (options.transport != nullptr) {
    for (const std::string& name : options.endpoints) servers->all.emplace_back().name = name;
    return servers;
  }
  const auto tls = load_tls(options.credentials);
  if (!tls) return tl::unexpected(tls.error());
  for (const std::string& text : options.endpoints) {
    const auto parsed = parse_endpoint(text);
    if (!parsed) return refused(parsed.error());
    const auto security = security_of(*parsed, options.credentials);
    if (!security) return tl::unexpected(security.error());
    Server& server = servers->all.emplace_back();
    server.name = parsed->name;
    server.security = *security;
    server.ca_pem = read(options.credentials.ca_file, options.credentials.ca).value_or("");
    if (*security == Security::tls && has_certificate(options.credentials)) {
      server.shown = Shown::certificate;
    }
    if (options.proxy == Proxy::from_environment) server.proxy = http_proxy_for(*parsed);
    server.channel = ::grpc::CreateCustomChannel(
        server.proxy ? "dns:///" + server.proxy->address : parsed->target(),
        *security == Security::tls ? *tls : ::grpc::InsecureChannelCredentials(),
        channel_arguments(server.proxy));
  }
  return servers;
}

std::optional<Failure> connect(Server& server, SystemTime by) {
  if (is_connected(server, std::min(by, std::chrono::system_clock::now() + connect_wait_max))) {
    return std::nullopt;
  }
  server.poller->start();
  const std::string why = "cannot connect: " + why_not_connected(server);
  return Failure{Conclusion::unreachable, why, server.name, Code::ok};
}

Failure failure_of(const Server& server, const ::grpc::ClientContext& context,
                   const ::grpc::Status& status) {
  ASPEN_ASSERT(!status.ok());
  const Code code = code_of(context);
  const std::string_view reason = trailer(context, wire::reason_metadata);
  return {conclusion_of(status, code),
          words_of(status, code),
          server.name,
          code,
          static_cast<int>(status.error_code()),
          reason.empty() ? reason_of_etcd_text(status.error_message()) : parse_reason(reason)};
}

std::string method_path(const Transport::Message& request) {
  const auto* type = static_cast<const google::protobuf::Message&>(request).GetDescriptor();
  for (int i = 0; i < type->file()->service_count(); ++i) {
    const auto& service = *type->file()->service(i);
    for (int j = 0; j < service.method_count(); ++j) {
      if (service.method(j)->input_type() == type)
        return "/" + service.full_name() + "/" + service.method(j)->name();
    }
  }
  ASPEN_UNREACHABLE();
}

// This is what a generated stub does.
::grpc::Status call_unary(const Server& server, ::grpc::ClientContext& context,
                          const Transport::Message& request, Transport::Message& response) {
  const std::string path = method_path(request);
  const ::grpc::internal::RpcMethod method(path.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC);
  return ::grpc::internal::BlockingUnaryCall(server.channel.get(), method, &context, request,
                                             &response);
}

Outcome<void> attempt(Servers& servers, std::size_t i, SystemTime deadline,
                      const MethodCall& call) {
  ASPEN_ASSERT(i < servers.all.size());
  Server& endpoint = servers.all[i];
  if (servers.transport != nullptr) {
    return servers.transport->call(endpoint.name, call.request, call.response, deadline);
  }
  if (const auto failure = connect(endpoint, deadline)) return tl::unexpected(*failure);
  for (bool renewed = false;; renewed = true) {
    const Outcome<std::string> token = servers.login.token(endpoint, deadline);
    if (!token) return tl::unexpected(token.error());
    ::grpc::ClientContext context;
    context.set_deadline(deadline);
    add_token(*token, context);
    call.response.Clear();
    const ::grpc::Status status = call.send
                                      ? call.send(endpoint, context)
                                      : call_unary(endpoint, context, call.request, call.response);
    if (status.ok()) return {};
    const Failure failure = failure_of(endpoint, context, status);
    if (renewed || !servers.login.renews_after(failure)) return tl::unexpected(failure);
  }
}

}  // namespace aspen::client
