#include "node/net/http2/errand.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::net::http2 {
namespace {

class Errand final : public Carried {
 public:
  Errand(ClientSide& client, std::function<void()> then) : Carried(client), then_(std::move(then)) {
    client.attach(*this);
  }
  void begin(std::function<void()> work) {
    calls_.aside.run([this, work = std::move(work)] {
      work();
      post(Deed::Kind::finish);
    });
  }

  void on_request(std::string_view) override {}
  void on_half_close() override {}
  void on_taken() override {}
  void on_gone() override { client_ = nullptr; }
  void perform(Deed::Kind) override {
    if (client_ != nullptr) then_();
    leave();
    delete this;
  }

 private:
  const std::function<void()> then_;
};

}  // namespace

void run_errand(ClientSide& client, std::function<void()> work, std::function<void()> then) {
  ASPEN_ASSERT(work != nullptr && then != nullptr);
  auto* errand = new Errand(client, std::move(then));  // NOLINT: it deletes itself
  errand->begin(std::move(work));
}

}  // namespace aspen::net::http2
