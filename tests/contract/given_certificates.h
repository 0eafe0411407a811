// Certificates that a test gives, and exchanges when it likes.
//
// Owner: the test. Any thread may call.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "node/port/certificates.h"
#include "tests/support/certificates.h"

namespace aspen {

class GivenCertificates final : public CertificateSource {
 public:
  GivenCertificates() = default;
  GivenCertificates(const support::Issued& issued, const std::string& bundle) {
    use(issued, bundle);
  }
  // One for these hosts, of an authority of its own.
  explicit GivenCertificates(std::vector<std::string> hosts) {
    support::CertificateAuthority authority("authority");
    use(authority.issue({.hosts = std::move(hosts), .addresses = {}}), authority.certificate());
  }

  std::shared_ptr<const Certificates> current() const override {
    const std::lock_guard lock(mutex_);
    return current_;
  }
  void set_listener(std::function<void()> renewed) override {
    const std::lock_guard lock(listener_mutex_);
    listener_ = std::move(renewed);
  }
  void use(const support::Issued& issued, const std::string& bundle) {
    {
      const std::lock_guard lock(mutex_);
      current_ =
          std::make_shared<Certificates>(Certificates{issued.certificate, issued.key, bundle});
    }
    const std::lock_guard lock(listener_mutex_);
    if (listener_) listener_();
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Certificates> current_;
  std::mutex listener_mutex_;
  std::function<void()> listener_;
};

}  // namespace aspen
