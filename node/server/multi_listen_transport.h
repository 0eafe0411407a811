// A Transport whose listener also accepts at further addresses, and that may dial through another.
//
// Owner: the assembly. Thread: as Transport.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/port/transport.h"

namespace aspen {

class MultiListenTransport final : public Transport {
 public:
  // Both transports outlive this.
  MultiListenTransport(Transport& inner, Transport& dialler, std::vector<std::string> further)
      : inner_(inner), dialler_(dialler), further_(std::move(further)) {}

  [[nodiscard]] Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                                         ListenerSink& sink) override {
    auto all = std::make_unique<Several>();
    for (std::size_t i = 0; i <= further_.size(); ++i) {
      Result<std::unique_ptr<Listener>> one =
          inner_.listen(i == 0 ? address : further_[i - 1], sink);
      if (!one) return one;
      all->listeners.push_back(std::move(*one));
    }
    return all;
  }
  [[nodiscard]] Result<std::unique_ptr<Stream>> connect(const std::string& address) override {
    return dialler_.connect(address);
  }

 private:
  struct Several final : Listener {
    [[nodiscard]] std::string address() const override { return listeners.front()->address(); }
    std::vector<std::unique_ptr<Listener>> listeners;
  };

  Transport& inner_;
  Transport& dialler_;
  const std::vector<std::string> further_;
};

}  // namespace aspen
