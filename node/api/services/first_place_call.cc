#include "node/api/services/first_place_call.h"

namespace aspen::services {

FirstPlaceCall::FirstPlaceCall(pipeline::Service& service, std::shared_ptr<pipeline::Stream> stream,
                               std::optional<pipeline::Candidacy> candidacy, Encode encode)
    : stream_(std::move(stream)) {
  if (!candidacy) return;
  contender_ = std::make_shared<pipeline::Contender>(
      service, std::move(*candidacy), stream_->caller(),
      [stream = stream_, encode = std::move(encode)](auto&& first) {
        if (!first) return stream->end(first.error());
        stream->send({Bytes(encode(*first))});
        stream->end({});
      });
}

void FirstPlaceCall::on_open() {
  if (contender_ == nullptr) return stream_->end({Code::invalid_argument, "malformed request"});
  contender_->enter();
}

void FirstPlaceCall::on_closed(const Error& why) {
  if (contender_ == nullptr || why.code == Code::ok) return;
  using Place = pipeline::Contender::Place;
  contender_->leave(why.code == Code::cancelled ? Place::given_up : Place::kept);
}

}  // namespace aspen::services
