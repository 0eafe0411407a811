// Gives each AspenClient a Secret with its own certificate, the cluster's CA and the endpoints. The
// certificate is renewed like the cluster's other ones, and when the CA is rotated.
//
// An error goes into the status of its AspenClient and delays no other. A Secret that belongs to
// someone else is never overwritten; an orphan that the operator made is adopted. The Secret is
// deleted with its AspenClient, or when its namespace loses permission, but the certificate stays
// valid until it expires. With spec.auth its user is deleted, which ends the access at once.
//
// The key is a watched namespace, for the reason given in backup_reconciler.h. That also serializes
// AspenClients that name the same Secret.
//
// Owner and thread: see reconciler.h; one reconcile at a time.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <utility>

#include "operator/api/client.h"
#include "operator/control/access_writer.h"
#include "operator/control/reconciler.h"
#include "operator/control/secrets.h"

namespace aspen::control {

class ClientReconciler {
 public:
  explicit ClientReconciler(ReconcilerPorts ports) : ports_(std::move(ports)) {}

  // `space`: empty for all namespaces.
  [[nodiscard]] ReconcileResult reconcile(const std::string& space, const std::stop_token& stop);

 private:
  // Logs a failure once.
  [[nodiscard]] ApiResult<ObjectList> list(const ApiResource& resource, const Selection& selection,
                                           const std::stop_token& stop);
  // `present`: the client's Secret, or null.
  void reconcile_client(const api::Client& client, const Json* present,
                        const std::stop_token& stop);
  // The cluster and CA that the client may use. The error is the message for its status.
  struct Granted {
    api::Cluster cluster;
    SecretContent authority;
  };
  [[nodiscard]] tl::expected<Granted, std::string> grant(const api::Client& client) const;
  // Why the client's permissions are not in force; empty: they are, or it needs none.
  [[nodiscard]] std::string access_obstacle(const api::Client& client,
                                            const api::Cluster& cluster) const;
  // Deletes the Secret if the cluster refuses the namespace. Fails with why the Secret stays.
  [[nodiscard]] tl::expected<void, std::string> revoke(const api::Client& client,
                                                       const Json& secret,
                                                       const std::stop_token& stop);
  // Creates or renews the Secret, and returns the certificate's expiry time.
  [[nodiscard]] tl::expected<std::int64_t, std::string> issue(const api::Client& client,
                                                              const Granted& granted,
                                                              const Json* present,
                                                              const std::stop_token& stop);

  ReconcilerPorts ports_;
  LastErrors errors_;
  AccessWriter access_{ports_};
  AccessWriter::Errors access_errors_;  // of the running reconcile
};

}  // namespace aspen::control
