// What the Lock and the Election service share: a call that waits until its caller is the first
// under a name, and answers of methods that may refuse what the gateway has found.
//
// Owner: the call's server. Thread: any.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/api/pipeline/contender.h"
#include "node/api/pipeline/stream.h"
#include "node/api/services/messages.h"

namespace aspen::services {

class FirstPlaceCall final : public pipeline::StreamHandler {
 public:
  // The answer's message.
  using Encode = std::function<std::string(const pipeline::Reply<pipeline::FirstPlace>&)>;
  // Without a candidacy the request was malformed.
  FirstPlaceCall(pipeline::Service& service, std::shared_ptr<pipeline::Stream> stream,
                 std::optional<pipeline::Candidacy> candidacy, Encode encode);

  void on_open() override;
  // A caller that has gone leaves no key behind. One that hears of the node's own trouble keeps its
  // place, for when it asks another member.
  void on_closed(const Error& why) override;

 private:
  const std::shared_ptr<pipeline::Stream> stream_;
  std::shared_ptr<pipeline::Contender> contender_;  // null: the request was malformed
};

// The Done of a method that answers at once; `fill(body, response)` returns why it is refused.
template <class Response, class Body, class Fill>
pipeline::Done<Body> recipe_done(pipeline::Call& call, Fill fill) {
  return [to = &call, fill = std::move(fill)](Result<pipeline::Reply<Body>>&& reply) {
    if (!reply) return to->refuse(reply.error());
    Response response;
    if (const std::optional<Error> refused = fill(std::move(reply->body), response)) {
      return to->refuse(*refused);
    }
    set_header(reply->header, *response.mutable_header());
    answer(*to, response);
  };
}

}  // namespace aspen::services
