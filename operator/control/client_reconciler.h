// Gives each AspenClient a Secret with its own certificate, the cluster's CA and the endpoints. The
// certificate is renewed like the cluster's other ones, and when the CA is rotated.
//
// An error goes into the status of its AspenClient and delays no other. A Secret that belongs to
// someone else is never overwritten; an orphan that the operator made is adopted. The Secret is
// deleted with its AspenClient, or when its namespace loses permission, and so is its user, which
// ends the access at once. Its certificates are revoked, too. plan/credentials.h decides who gets a
// certificate.
//
// The key is the AspenCluster that the clients refer to, whatever their namespaces.
//
// Owner and thread: see reconciler.h.
#pragma once

#include <stop_token>
#include <utility>

#include "operator/control/access_writer.h"
#include "operator/control/index_writer.h"
#include "operator/control/kube.h"
#include "operator/control/reconciler.h"

namespace aspen::control {

class ClientReconciler {
 public:
  explicit ClientReconciler(ReconcilerPorts ports) : ports_(std::move(ports)) {}

  [[nodiscard]] ReconcileResult reconcile(const NamespacedName& key, const std::stop_token& stop);

 private:
  class ClientPass;
  struct Record {
    AccessWriter access;
    OwnWrites own_writes;
    LastErrors errors;
    IndexWriter certificates;
  };

  ReconcilerPorts ports_;
  Records<Record> records_;
};

}  // namespace aspen::control
