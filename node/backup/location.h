// A backup location with its owners. A location belongs to one cluster and its restored successors:
// no other cluster may write or delete there. The evidence is the Catalog, the manifests of the
// backups, and the lineage in the cluster's own state (node/kv/lineage.h). Each owner deletes only
// its own files, until it takes over those of its ancestors (Primary). A promoted standby takes
// over with its first write, and the clusters of earlier timelines are refused from then on.
//
// Owner: the operation. Thread: one; calls block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "node/backup/catalog.h"
#include "node/backup/failure.h"
#include "node/backup/primary.h"
#include "node/backup/snapshot.h"
#include "node/backup/store.h"

namespace aspen::backup {

class Location {
 public:
  // Reads nothing yet.
  [[nodiscard]] static Outcome<Location> at(const std::string& where,
                                            const std::stop_token& stop = {});

  // Lists the files and reads the catalog. Without the right to list, stored() is empty and
  // listed() has the failure.
  [[nodiscard]] Outcome<void> read();
  [[nodiscard]] const Listing& stored() const noexcept { return stored_; }
  [[nodiscard]] std::vector<StoredBackup> newest_first() const {
    return {stored_.backups.rbegin(), stored_.backups.rend()};
  }
  [[nodiscard]] const Outcome<void>& listed() const noexcept { return listed_; }

  // Succeeds if the cluster may write here, and makes it an owner; writes nothing. It downloads a
  // snapshot from a cluster that is new here. Precondition: read() came before the cluster was
  // asked for its revision.
  [[nodiscard]] Outcome<void> admit(const SourceCluster& source);
  // For a writer that was admitted a while ago: reads the primary record again, and fails if a
  // standby was promoted since. True: the writer itself was, and has taken over.
  [[nodiscard]] Outcome<bool> admit_again(const SourceCluster& source);
  [[nodiscard]] bool is_owner(ClusterId cluster) const { return catalog_.owners.contains(cluster); }
  // Whether owners are known, and the cluster is not one of them.
  [[nodiscard]] bool is_foreign(ClusterId cluster) const {
    return !catalog_.owners.empty() && !is_owner(cluster);
  }

  [[nodiscard]] bool is_shared() const { return catalog_.owners.size() > 1; }

  // Makes an admitted cluster the primary, beginning with its backup `name`; writes nothing. The
  // first time, it downloads a snapshot. No effect if a successor has taken over from the cluster.
  [[nodiscard]] Outcome<void> take_over(const SourceCluster& source, const std::string& name);
  [[nodiscard]] const Primary& primary() const noexcept { return primary_; }
  // Whether the cluster wrote the backup, or has taken it over.
  [[nodiscard]] bool belongs_to(ClusterId cluster, const std::string& name);

  // Who has written the files here.
  struct Writers {
    std::set<ClusterId> clusters;
    bool unreadable = false;  // of some files it is not known
  };
  [[nodiscard]] Outcome<Writers> writers();

  // From the catalog, or else from the file's manifest. Possible errors: corrupt; any other one
  // means that the file cannot be read with this key and these rights.
  [[nodiscard]] Result<BackupOrigin> origin_of(const std::string& name);
  // Reads a backup: its checksums, and its content too unless the catalog says that it was checked.
  // False: it is damaged. Without the secret key the catalog decides.
  [[nodiscard]] Outcome<bool> is_sound(const std::string& name);

  void add(const std::string& name, const BackupOrigin& origin);
  // Deletes a backup.
  [[nodiscard]] Outcome<void> remove(const std::string& name);
  // Whether the files alone show all that the owners' check needs, as in an unencrypted folder of a
  // single cluster.
  [[nodiscard]] bool needs_no_catalog() const;
  // Also writes the primary record if it has changed.
  [[nodiscard]] Outcome<void> write_catalog();

  [[nodiscard]] BackupStore& store() noexcept { return *store_; }
  [[nodiscard]] const std::stop_token& stop() const noexcept { return stop_; }

 private:
  Location(std::unique_ptr<BackupStore> store, std::stop_token stop)
      : store_(std::move(store)), stop_(std::move(stop)) {}

  // Empty if the file is missing.
  [[nodiscard]] Outcome<std::string> read_text(const char* name);
  [[nodiscard]] Outcome<Catalog> read_catalog();
  [[nodiscard]] Outcome<void> admit_owner(const SourceCluster& source);
  [[nodiscard]] Outcome<void> must_not_be_fenced(const SourceCluster& source) const;
  [[nodiscard]] Outcome<void> must_not_be_guest(const SourceCluster& source) const;
  // True if it has taken over.
  bool take_over_if_promoted(const SourceCluster& source);
  [[nodiscard]] Outcome<void> must_not_be_behind(const SourceCluster& source);
  [[nodiscard]] Outcome<void> must_be_plausible(const SourceCluster& source);
  [[nodiscard]] Outcome<void> admit_successor(const SourceCluster& source, const Writers& writers);
  [[nodiscard]] Failure refuse(const SourceCluster& source, const std::string& why) const;
  [[nodiscard]] Failure refuse_role(const SourceCluster& source, const std::string& why) const;

  std::unique_ptr<BackupStore> store_;
  std::stop_token stop_;
  Listing stored_;
  Outcome<void> listed_;
  Catalog catalog_;
  bool has_catalog_ = false;
  Primary primary_;
  bool primary_changed_ = false;
  std::set<std::string> removed_;
  std::map<std::string, Result<BackupOrigin>> manifests_;  // of backups that the catalog lacks
};

}  // namespace aspen::backup
