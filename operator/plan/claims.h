// What the claims of a cluster should request and record, and which of them must give way to new
// ones. The caller writes the requests, and reports back what the API server refuses.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "operator/plan/facts.h"

namespace aspen::plan {

// What a StorageClass can do for a claim.
enum class Provisioning : std::uint8_t {
  unknown,  // the claim has no class, or the operator may not read it
  missing,
  manual,  // it has no provisioner
  fixed,   // it provisions volumes, which cannot be expanded
  expandable,
};

// Of two quantities. What is no quantity counts as 0.
[[nodiscard]] bool is_larger(const std::string& size, const std::string& than);

// The size that new volumes need: at least that of the volumes in use, which people may have
// enlarged by hand. What is in a volume has to fit into that of a member that replaces it.
[[nodiscard]] std::string new_volume_size(const Facts& facts);

// The annotations that a data claim should have; empty: none.
struct ClaimNotes {
  std::string host;
  std::string origin;
  std::string layout;
};
[[nodiscard]] ClaimNotes notes_of(const Facts& facts, const Claim& claim);
// Whether claim and pod are both about to go, so that the log claim goes too.
[[nodiscard]] bool data_ends(const Facts& facts, int ordinal);

// Whether the claim has a volume and a member, and stays. Only such claims are resized.
[[nodiscard]] bool is_in_use(const Facts& facts, int ordinal);
// The request that storage.size calls for: a higher one, or a lower one in place of one that the
// operator raised and the storage has not fulfilled. Empty: the present one stays.
[[nodiscard]] std::string request_to_set(const Facts& facts, int ordinal);
// The API server has refused that request. Marks the claim as outgrown if another one would have a
// larger volume; otherwise `facts.volumes` says why. False: it was only a size that is taken back,
// and the cluster lacks nothing.
bool note_refused_request(Facts& facts, Claim& claim, Provisioning storage, const std::string& why);
// Marks the claims that never had a volume, and whose size or class was taken back.
void mark_oversized(Facts& facts);
// Has the claim replaced, once the StatefulSet makes claims as spec.storage describes them.
void mark_outgrown(const Facts& facts, Claim& claim);
// How to replace a volume by hand without losing the only copy of the data.
[[nodiscard]] std::string deletion_advice(const api::Spec& spec, const std::string& claims);

// For storage.autoGrow: makes volumes half as large again that are four fifths full.
struct AutoGrowth {
  std::map<int, std::string> requests;  // by ordinal
  bool needs_report = false;            // a volume seems full, and a newer report must confirm it
};
// `facts.volumes` says if one has reached the limit. `capacities` carries each ordinal's volume
// capacity from one call to the next. Precondition: the nodes were asked.
[[nodiscard]] AutoGrowth plan_auto_growth(Facts& facts, std::map<int, std::string>& capacities);
void note_refused_growth(Facts& facts, const Claim& claim, const std::string& why);

}  // namespace aspen::plan
