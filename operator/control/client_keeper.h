// Gives each AspenClient its Secret: a certificate of its own, the clusters' CA and where to
// connect. It is renewed as the clusters' other certificates are, also when the CA is exchanged.
//
// What is wrong with one stands in its status and holds up no other. Nobody else's Secret is
// written over; one of ours without an owner is adopted. The Secret is deleted with its
// AspenClient, or when its namespace loses the permission. The certificate itself is good until it
// ends.
//
// Owner: the controller. Thread: its own, while the lease is held; calls block as those of KubeApi.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "node/port/clock.h"
#include "node/port/log.h"
#include "operator/api/client.h"
#include "operator/control/caches.h"
#include "operator/control/kube_api.h"
#include "operator/control/secrets.h"
#include "operator/port/sleeper.h"

namespace aspen::control {

class ClientKeeper {
 public:
  struct Ports {
    KubeApi& api;
    const Caches& caches;
    CertificateAuthority& authority;
    const Clock& clock;
    Sleeper& sleeper;
    LogSink& log;
    std::function<bool()> leads;
  };
  // `namespaces`: as of the caches.
  ClientKeeper(Ports ports, std::vector<std::string> namespaces);

  // Until stopped.
  void run(const std::stop_token& stop);
  void round(const std::stop_token& stop);

 private:
  using Secrets = std::map<NamespacedName, Json>;

  // All of a kind. Nothing: the server does not give them, which is said once.
  [[nodiscard]] std::optional<std::vector<Json>> collect(const ApiResource& resource,
                                                         const std::string& labels,
                                                         const std::stop_token& stop);
  void look_after(const api::Client& client, const Secrets& secrets, const std::stop_token& stop);
  // The CA and the cluster that the client may use. Fails with why it may not, or cannot yet.
  struct Granted {
    api::Cluster cluster;
    SecretContent authority;
  };
  [[nodiscard]] tl::expected<Granted, std::string> grant(const api::Client& client) const;
  // Deletes the Secret if the cluster refuses the namespace. Fails with why the Secret stays.
  [[nodiscard]] tl::expected<void, std::string> revoke(const api::Client& client,
                                                       const Json& secret,
                                                       const std::stop_token& stop);
  // When the certificate ends. Fails with what is wrong.
  [[nodiscard]] tl::expected<std::int64_t, std::string> issue(const api::Client& client,
                                                              const Granted& granted,
                                                              const Json* present,
                                                              const std::stop_token& stop);

  Ports ports_;
  const std::vector<std::string> namespaces_;
  std::set<std::string> complaints_;  // said, and still so
};

}  // namespace aspen::control
