#include "node/net/http2/carried.h"

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "node/api/services/served_call.h"
#include "node/api/services/served_stream.h"
#include "node/base/bytes.h"

namespace aspen::net::http2 {
namespace {

using services::CallHead;
using services::ServedMethod;

class CarriedCall final : public Carried, public services::ServedCall {
 public:
  CarriedCall(ServedMethod& method, const CallHead& head, ClientSide& client)
      : Carried(client), ServedCall(method, head) {
    client.attach(*this);
  }
  void begin(std::string_view request) { start({&request, 1}); }

  void on_request(std::string_view) override {}
  void on_half_close() override {}
  void on_taken() override {}
  void on_gone() override {
    client_ = nullptr;
    if (ended_) return close();
    cancel();
  }
  void perform(Deed::Kind) override {
    ended_ = true;
    if (client_ == nullptr) return close();
    client_->finish(status_, answer_ ? std::optional<Parts>({&*answer_, 1}) : std::nullopt);
  }

 private:
  void send_answer(std::size_t size_bytes, const Write& write) override {
    BytesBuilder builder(size_bytes);
    write(builder.spare().data());
    builder.filled(size_bytes);
    answer_ = builder.finish();
    post(Deed::Kind::finish);
  }
  void send_refusal(const pipeline::Status& status) override {
    status_ = status;
    post(Deed::Kind::finish);
  }
  void close() {
    leave();
    let_go();
  }
  void destroy() noexcept override { delete this; }

  std::optional<Bytes> answer_;
  pipeline::Status status_;
  bool ended_ = false;  // the connection has what follows
};

class CarriedStream final : public Carried, public services::ServedStream {
 public:
  CarriedStream(ServedMethod& method, const CallHead& head, ClientSide& client)
      : Carried(client),
        ServedStream(method, head),
        one_answer_(method.method.shape == pipeline::Shape::unary) {
    client.attach(*this);
  }
  using ServedStream::begin;

  void on_request(std::string_view message) override { received(message); }
  void on_half_close() override { half_closed(); }
  void on_taken() override {
    writing_ = false;
    written(true);
  }
  void on_gone() override {
    client_ = nullptr;
    if (ended_) return close();
    cancel();
    if (std::exchange(writing_, false)) written(false);
  }
  void perform(Deed::Kind kind) override {
    switch (kind) {
      case Deed::Kind::receive:
        if (client_ != nullptr) client_->receive();
        return;
      case Deed::Kind::write:
        if (client_ == nullptr) return written(false);
        writing_ = true;
        return client_->write(*message_);
      case Deed::Kind::finish:
        ended_ = true;
        if (client_ == nullptr) return close();
        return client_->finish(status_, last_ ? std::optional<Parts>(*last_) : std::nullopt);
    }
  }

 private:
  void start_read() override { post(Deed::Kind::receive); }
  [[nodiscard]] bool start_write(const pipeline::StreamMessage& message) override {
    if (one_answer_) {
      last_ = message;
      return false;
    }
    message_ = &message;
    post(Deed::Kind::write);
    return true;
  }
  void finish(const pipeline::Status& status) override {
    status_ = status;
    if (status.code != pipeline::StatusCode::ok) last_.reset();
    post(Deed::Kind::finish);
  }
  void close() {
    leave();
    closed();
  }

  const bool one_answer_;
  const pipeline::StreamMessage* message_ = nullptr;  // with the connection, until it is written
  std::optional<pipeline::StreamMessage> last_;       // goes with the end
  pipeline::Status status_;
  bool writing_ = false;
  bool ended_ = false;  // the connection has what follows
};

}  // namespace

void carry_request(ServedMethod& method, const CallHead& head, ClientSide& client,
                   std::string_view request) {
  if (std::holds_alternative<pipeline::ServeCall>(method.method.serve)) {
    auto* call = new CarriedCall(method, head, client);  // NOLINT: it deletes itself
    return call->begin(request);
  }
  std::make_shared<CarriedStream>(method, head, client)->begin(request);
}

void carry_stream(ServedMethod& method, const CallHead& head, ClientSide& client) {
  std::make_shared<CarriedStream>(method, head, client)->begin({});
}

}  // namespace aspen::net::http2
