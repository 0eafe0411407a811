// Jobs that make backups, and that fill the first volume of a new cluster from one: `aspenctl
// backup` in a pod of its own, placed and restricted as the cluster's pods are.
#pragma once

#include <string>

#include "node/base/reason.h"
#include "operator/plan/client_pod.h"
#include "operator/plan/pods.h"

namespace aspen::plan {

// On a claim that is filled from a backup: what became of that.
inline constexpr const char* restore_annotation = "aspen.io/restore";
inline constexpr const char* restore_done = "done";
// On a claim whose data becomes a new cluster: what became of that.
inline constexpr const char* recovery_annotation = "aspen.io/recovery";
// The stage of the operation while the Job is wanted.
inline constexpr const char* recovery_job_stage = "Recovering";

// Where the cluster's backups are, as aspenctl takes it.
[[nodiscard]] std::string place_of(const api::Cluster& cluster, const api::BackupPlace& place);

// Adds the volumes, Secrets and variables for that location to a client pod.
void give_access(const api::BackupPlace& place, api::Json& pod);

// Whether spec.backup.takeOver names this cluster. Precondition: spec.backup.
[[nodiscard]] bool takes_over_backups(const api::Cluster& cluster);

// An error of aspenctl in the resource's field names. `location` is the field of the location that
// it worked on, such as spec.backup.to.
[[nodiscard]] std::string in_field_names(std::string message, Reason reason,
                                         const std::string& location);

// Its pod leaves aspenctl's report, or its last words, as its termination message.
[[nodiscard]] api::Json backup_job(const api::Cluster& cluster, const api::Backup& backup,
                                   const Defaults& defaults);

// What keeps a cluster's changes between its backups: `aspenctl backup follow`, for as long as the
// cluster wants it. Precondition: spec.backup.
[[nodiscard]] api::Json changes_deployment(const api::Cluster& cluster, const Defaults& defaults);
[[nodiscard]] std::string changes_name(const api::Cluster& cluster);

// The claim of the first member, and the Job that fills it. Precondition: spec.restore.
[[nodiscard]] api::Json restored_claim(const api::Cluster& cluster, const Defaults& defaults);
[[nodiscard]] api::Json restore_job(const api::Cluster& cluster, const Defaults& defaults);
[[nodiscard]] std::string restore_job_name(const api::Cluster& cluster);

// The Job that makes a new cluster of what the survivor has on its volume, and the id of that,
// which is the same at each attempt. Precondition of all here: spec.recovery.
[[nodiscard]] api::Json recovery_job(const api::Cluster& cluster, const Defaults& defaults);
[[nodiscard]] std::string recovery_job_name(const api::Cluster& cluster);
[[nodiscard]] std::string recovery_claim_name(const api::Cluster& cluster);
[[nodiscard]] std::uint64_t recovered_id(const api::Cluster& cluster);
// By what stands on the claim.
[[nodiscard]] bool is_recovered(const api::Cluster& cluster, const std::string& annotation);

}  // namespace aspen::plan
