#include "node/client/diagnostics.h"

#include <chrono>
#include <cstdint>

#include "aspen/v1/diagnostics.grpc.pb.h"
#include "node/client/server.h"

namespace aspen::client {
namespace {

// These calls change nothing, so no outcome is unknown.
template <class Response>
Outcome<Response> call_diagnostics(Client& client, std::size_t endpoint,
                                   const Invoke<Response>& invoke) {
  Servers& servers = client.servers();
  Response response;
  auto outcome = attempt(servers, endpoint, std::chrono::system_clock::now() + servers.timeout,
                         {invoke, response});
  if (outcome) return response;
  Failure& failure = outcome.error();
  if (failure.conclusion == Conclusion::unknown) failure.conclusion = Conclusion::refused;
  return tl::unexpected(failure);
}

}  // namespace

Outcome<v1::ActivityResponse> activity(Client& client, std::size_t endpoint, Duration window) {
  v1::ActivityRequest request;
  request.set_window_seconds(static_cast<std::uint32_t>(window / std::chrono::seconds(1)));
  return call_diagnostics<v1::ActivityResponse>(
      client, endpoint, [&request](Server& to, auto& context, auto& response) {
        return v1::Diagnostics::Stub(to.channel).Activity(&context, request, &response);
      });
}

Outcome<v1::DescribeResponse> describe(Client& client, std::size_t endpoint, Duration window) {
  v1::DescribeRequest request;
  request.set_window_seconds(static_cast<std::uint32_t>(window / std::chrono::seconds(1)));
  return call_diagnostics<v1::DescribeResponse>(
      client, endpoint, [&](Server& to, auto& context, auto& response) {
        return v1::Diagnostics::Stub(to.channel).Describe(&context, request, &response);
      });
}

Outcome<v1::KeyUsageResponse> key_usage(
    Client& client, std::size_t endpoint, const v1::KeyUsageRequest& request,
    const std::function<void(const v1::SpaceUsage&)>& progress) {
  return call_diagnostics<v1::KeyUsageResponse>(
      client, endpoint, [&](Server& to, auto& context, auto& response) {
        context.set_deadline(SystemTime::max());
        v1::Diagnostics::Stub stub(to.channel);
        const auto stream = stub.KeyUsage(&context, request);
        for (v1::KeyUsageResponse next; stream->Read(&next);) {
          progress(next.total());
          response = next;
        }
        return stream->Finish();
      });
}

}  // namespace aspen::client
