#include "node/client/diagnostics.h"

#include <chrono>
#include <cstdint>

#include "aspen/v1/diagnostics.grpc.pb.h"
#include "node/client/server.h"

namespace aspen::client {
namespace {

// These calls change nothing, so no outcome is unknown.
Outcome<void> call_diagnostics(Client& client, std::size_t endpoint, const MethodCall& call) {
  Servers& servers = client.servers();
  auto outcome =
      attempt(servers, endpoint, std::chrono::system_clock::now() + servers.timeout, call);
  if (outcome) return {};
  Failure& failure = outcome.error();
  if (failure.conclusion == Conclusion::unknown) failure.conclusion = Conclusion::refused;
  return tl::unexpected(failure);
}

}  // namespace

Outcome<v1::ActivityResponse> activity(Client& client, std::size_t endpoint, Duration window) {
  v1::ActivityRequest request;
  request.set_window_seconds(static_cast<std::uint32_t>(window / std::chrono::seconds(1)));
  v1::ActivityResponse response;
  return call_diagnostics(client, endpoint, {request, response}).map([&] { return response; });
}

Outcome<v1::DescribeResponse> describe(Client& client, std::size_t endpoint, Duration window) {
  v1::DescribeRequest request;
  request.set_window_seconds(static_cast<std::uint32_t>(window / std::chrono::seconds(1)));
  v1::DescribeResponse response;
  return call_diagnostics(client, endpoint, {request, response}).map([&] { return response; });
}

Outcome<v1::KeyUsageResponse> key_usage(
    Client& client, std::size_t endpoint, const v1::KeyUsageRequest& request,
    const std::function<void(const v1::SpaceUsage&)>& progress) {
  v1::KeyUsageResponse response;
  const auto send = [&](Server& to, ::grpc::ClientContext& context) {
    context.set_deadline(SystemTime::max());
    const auto stream = v1::Diagnostics::Stub(to.channel).KeyUsage(&context, request);
    for (v1::KeyUsageResponse next; stream->Read(&next);) {
      progress(next.total());
      response = next;
    }
    return stream->Finish();
  };
  return call_diagnostics(client, endpoint, {request, response, send}).map([&] {
    return response;
  });
}

}  // namespace aspen::client
