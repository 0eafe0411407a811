#include "node/api/services/contender_handler.h"

#include <utility>

namespace aspen::services {

ContenderHandler::ContenderHandler(const rpc::CallPtr& call, Candidacy candidacy, Respond respond)
    : contender_(std::make_shared<Contender>(
          call->pipeline(), std::move(candidacy), call->context(),
          [call, respond = std::move(respond)](Result<pipeline::Reply<FirstPlace>>&& first) {
            first ? respond(*first) : call->end(first.error());
          })) {}

void ContenderHandler::on_closed(const Error& why) {
  if (why.code == Code::ok) return;
  using Place = Contender::Place;
  contender_->leave(why.code == Code::cancelled ? Place::given_up : Place::kept);
}

}  // namespace aspen::services
