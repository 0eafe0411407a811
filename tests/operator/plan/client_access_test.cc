// Random sequences of applying and deleting a cluster and its clients, which never ask for full
// access. The volumes and the CA outlive the cluster, the volumes may be deleted then, and every
// certificate is copied and kept. Pods of 0.5.0 read no revocation list until they restart, and
// know a client only by its name.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "node/auth/rights.h"
#include "node/base/prng.h"
#include "operator/plan/access.h"
#include "operator/plan/certificate_index.h"
#include "operator/plan/credentials.h"
#include "operator/plan/enforcement.h"
#include "operator/plan/plan.h"
#include "tests/support/first_seed.h"

namespace aspen::plan {
namespace {

// What the invariant has to catch. The first two are rules of release 0.5.0.
enum class AccessBug : std::uint8_t {
  none,
  issues_without_auth,
  withdraws_only_with_auth,
  reuses_any_ca,
  reuses_ca_with_auth,
  revokes_nothing,
  disables_auth_at_once
};

class AccessWorld {
 public:
  AccessWorld(std::uint64_t seed, AccessBug bug) : random_(seed), bug_(bug) {}

  // The first violation; empty: none.
  std::string run() {
    for (int i = 0; i < 60; ++i) {
      act();
      if (!starts()) continue;
      if (!early_.empty()) return early_;
      if (random_.chance(1, 2)) continue;
      observe();
      reconcile(/*interrupted=*/false);
      if (std::string found = violation(); !found.empty()) return found;
    }
    return {};
  }

  int granted = 0;    // checks of a key that a certificate could use
  int withdrawn = 0;  // checks of a certificate whose client was deleted

 private:
  void act() {
    const std::uint64_t choice = random_.below(10);
    // The first revocation starts a rolling restart, which may take any time.
    if (cluster_ && !index_.revoked().empty() && random_.chance(1, 10)) {
      reads_list_ = true;
      delivered_ = index_;
      started_with_ = restart_mark(*cluster_, index_.revoked_checksum());
    }
    if (choice < 2) return apply_cluster();
    if (choice < 3) return delete_cluster();
    if (choice < 6) return apply_client();
    if (choice < 8) {
      const std::string user = client_common_name(any_client());
      clients_.erase(user);
      secrets_.erase(user);
      revoke();
      delivered_ = index_;
      if (reads_list_ && certificate_works(user)) early_ = user + " was deleted, and is admitted";
    } else if (starts()) {
      choice == 8 ? observe() : reconcile(/*interrupted=*/true);
    }
  }

  // Whether the members run. Keeps the record on the CA, as a reconcile does.
  bool starts() {
    if (!cluster_) return false;
    if (!has_volumes_) {
      if (!may_initialize()) {
        if (random_.chance(1, 2)) delete_ca();
        return false;
      }
      has_volumes_ = true;
      // Members serve clients before the first reconcile of roles.
      if (early_.empty()) early_ = violation();
    }
    ca_limits_ = ca_limits_ || limits_certificates(*cluster_);
    return true;
  }

  [[nodiscard]] bool may_initialize() const {
    const bool exempt = bug_ == AccessBug::reuses_any_ca ||
                        (bug_ == AccessBug::reuses_ca_with_auth && cluster_->spec.auth);
    Facts facts;
    facts.cluster = *cluster_;
    facts.fresh_cluster_id = 1;
    facts.ca_limited = ca_limits_ && !exempt;
    return std::holds_alternative<ChooseClusterId>(plan(facts).step);
  }

  void delete_ca() {
    ca_limits_ = false;
    secrets_.clear();
    certificates_.clear();
  }

  void delete_cluster() {
    cluster_.reset();
    if (random_.chance(3, 4)) return;
    has_volumes_ = false;
    policy_ = {};
  }

  void apply_cluster() {
    if (!cluster_) cluster_ = api::Cluster();
    cluster_->generation = static_cast<std::int64_t>(++uids_);
    cluster_->name = "c";
    cluster_->space = "blue";
    cluster_->spec = {};
    if (random_.chance(3, 4))
      cluster_->spec.client_namespaces = {random_.chance(1, 2) ? "*" : "red"};
    if (random_.chance(1, 2)) return;
    const char* const prefix = random_.chance(1, 2) ? "" : "/{namespace}/";
    cluster_->spec.auth = api::AuthSpec{.allow = {{{"*"}, {prefix, true, random_.chance(3, 4)}}}};
    cluster_->spec.auth->enabled = random_.chance(3, 4);
  }

  api::Client any_client() {
    api::Client client;
    client.space = random_.chance(1, 2) ? "blue" : "red";
    client.name = random_.chance(1, 2) ? "shop" : "web";
    return client;
  }

  void apply_client() {
    api::Client client = any_client();
    client.uid = std::to_string(++uids_);
    api::Client& stored = clients_.try_emplace(client_common_name(client), client).first->second;
    stored.access.clear();
    for (const char* prefix : {"", "/blue/", "/red/", "/red/shop/"}) {
      const std::uint64_t modes = random_.below(12);
      if (modes < 3) stored.access.push_back({prefix, modes != 0, modes != 1});
    }
  }

  void observe() {
    const api::Truth enforced = policy_.enabled() ? api::Truth::yes : api::Truth::no;
    cluster_->status.conditions = {{auth_condition, enforced, "Observed", "", 0, 0}};
  }

  // Returns whether all steps were taken.
  bool write_roles(bool interrupted) {
    if (!manages_access(*cluster_)) return true;
    if (bug_ == AccessBug::withdraws_only_with_auth && !cluster_->spec.auth) return true;
    std::vector<api::Client> all;
    all.reserve(clients_.size());
    for (const auto& [user, client] : clients_) all.push_back(client);
    const std::string needed = revocations_before_auth_off(*cluster_, all, index_);
    const ClientGrants grants{grants_of(*cluster_, all), [](const std::string&) { return true; },
                              !needed.empty() && restart_mark(*cluster_, needed) != started_with_};
    for (const AccessStep& step : plan_access(*cluster_, policy_, grants)) {
      if (interrupted && random_.chance(1, 4)) return false;
      if (!step.blocked.empty() && bug_ != AccessBug::disables_auth_at_once) return false;
      policy_ = policy_.with(policy_.plan(step.change).value());
    }
    return true;
  }

  void reconcile(bool interrupted) {
    const char* const unapplied = write_roles(interrupted) ? "" : "interrupted";
    std::set<std::string> not_entitled;
    for (auto& [user, client] : clients_) {
      if (!is_open_to(*cluster_, client.space)) continue;
      const bool held = secrets_.contains(user);
      const bool revoked = index_.is_revoked(client.uid);
      const CredentialPlan plan =
          plan_credential(*cluster_, client, {held, held && !revoked, unapplied, false, revoked});
      client.status = plan.status;
      const bool by_bug = bug_ == AccessBug::issues_without_auth && !cluster_->spec.auth &&
                          (client.access.empty() || held);
      EXPECT_FALSE(plan.issue && plan.revoke);
      if (plan.revoke && !by_bug) not_entitled.insert(user);
      if (!plan.issue && !by_bug) continue;
      secrets_.insert(user);
      certificates_[client.uid] = user;
      index_.grant(client, {client.uid, "ca", 1});
    }
    revoke(not_entitled);
  }

  // It needs no cluster.
  void revoke(const std::set<std::string>& not_entitled = {}) {
    std::vector<api::Client> allowed;
    for (const auto& [user, client] : clients_) {
      if (not_entitled.contains(user)) continue;
      if (!cluster_ || is_open_to(*cluster_, client.space)) allowed.push_back(client);
    }
    EXPECT_EQ(index_.update(
                  allowed, [](const std::string&) { return true; }, 0),
              0U);
  }

  [[nodiscard]] bool is_refused(const std::string& serial) const {
    return reads_list_ && bug_ != AccessBug::revokes_nothing && delivered_.is_revoked(serial);
  }

  [[nodiscard]] bool certificate_works(const std::string& user) const {
    return std::ranges::any_of(certificates_, [&](const auto& each) {
      return each.second == user && !is_refused(each.first);
    });
  }

  [[nodiscard]] bool asks_for(const std::string& user, auth::Mode mode,
                              const std::string& key) const {
    const api::Client& client = clients_.at(user);
    return is_open_to(*cluster_, client.space) &&
           std::ranges::any_of(client.access, [&](const api::PrefixAccess& each) {
             return key.starts_with(each.prefix) &&
                    (mode == auth::Mode::read ? each.read : each.write);
           });
  }

  std::string violation() {
    for (const auto& [uid, user] : certificates_) {
      const auth::Caller caller{false, user};
      const auto rights = auth::Rights::of(policy_, &caller);
      const bool exists = clients_.contains(user) && (!reads_list_ || clients_.at(user).uid == uid);
      withdrawn += exists ? 0 : 1;
      if (is_refused(uid)) continue;
      for (const auth::Mode mode : {auth::Mode::read, auth::Mode::write}) {
        for (const char* key : {"/blue/a", "/red/a", "/red/shop/a", "other"}) {
          if (!rights || !rights->covers(mode, {key, {}})) continue;
          if (!exists) return user + " was deleted, and can use " + key;
          if (!asks_for(user, mode, key)) return user + " has more than it asks for: " + key;
          ++granted;
        }
      }
    }
    return {};
  }

  Prng random_;
  AccessBug bug_;
  std::optional<api::Cluster> cluster_;
  bool has_volumes_ = false;
  bool ca_limits_ = false;
  bool reads_list_ = random_.chance(1, 2);
  std::string early_;  // a violation before the roles were reconciled
  std::uint64_t uids_ = 0;
  CertificateIndex index_;
  CertificateIndex delivered_;  // by the kubelets: at a restart, and soon after a deletion
  std::string started_with_;
  auth::Policy policy_;                         // on the volumes
  std::map<std::string, api::Client> clients_;  // by common name, as the next two
  std::set<std::string> secrets_;
  std::map<std::string, std::string>
      certificates_;  // all that were issued: names by the holder's uid
};

TEST(ClientAccess, NeverExceedsTheRequestNorOutlivesTheClient) {
  const char* const text = std::getenv("ASPEN_PLAN_SEEDS");
  const std::uint64_t seeds = text == nullptr ? 500 : std::strtoull(text, nullptr, 10);
  int granted = 0;
  int withdrawn = 0;
  for (auto seed = support::first_seed(); seed < support::first_seed() + seeds; ++seed) {
    AccessWorld world(seed, AccessBug::none);
    ASSERT_EQ(world.run(), "") << "seed " << seed;
    granted += world.granted;
    withdrawn += world.withdrawn;
  }
  EXPECT_GT(granted, 0);
  EXPECT_GT(withdrawn, 0);
}

TEST(ClientAccess, TheInvariantCatchesEachKnownBug) {
  for (const auto bug : {AccessBug::issues_without_auth, AccessBug::withdraws_only_with_auth,
                         AccessBug::reuses_any_ca, AccessBug::reuses_ca_with_auth,
                         AccessBug::revokes_nothing, AccessBug::disables_auth_at_once}) {
    std::string found;
    std::uint64_t seed = 0;
    while (seed < 500 && found.find("was deleted") == std::string::npos)
      found = AccessWorld(++seed, bug).run();
    EXPECT_NE(found.find("was deleted"), std::string::npos) << static_cast<int>(bug);
    RecordProperty("bug" + std::to_string(static_cast<int>(bug)),
                   "seed " + std::to_string(seed) + ": " + found);
  }
}

}  // namespace
}  // namespace aspen::plan
