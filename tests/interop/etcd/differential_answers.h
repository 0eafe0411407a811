// Whether two servers answered a request alike: to the letter, but for what a client cannot rely
// on. These are all the differences that are allowed, each with its reason:
// - cluster_id, member_id and raft_term of a header: they are other clusters.
// - The order of pairs that a sort finds equal: etcd's is what its sorting algorithm leaves. Of the
//   pairs at a limit that cuts such a run, only the number is compared.
// - The lease of a pair whose value is not asked for: etcd 3.7 leaves it out, earlier ones and
// Aspen
//   say it.
// - The order of the leases in LeaseLeases and of the keys in LeaseTimeToLive, which is random in
//   etcd, and the seconds that are left of a lease.
// - The revision in the header that ends a watch for a compaction: etcd leaves it out.
#pragma once

#include <cstdint>
#include <string>

#include "tests/interop/etcd/differential_requests.h"
#include "tests/interop/etcd/differential_server.h"

namespace aspen::interop {

[[nodiscard]] const char* path_of(const Request& request);
[[nodiscard]] grpc::ByteBuffer encoded(const Request& request);
// On one line, shortened.
[[nodiscard]] std::string text_of(const google::protobuf::Message& message);
[[nodiscard]] std::string text_of(const Request& request);

struct Compared {
  std::int64_t revision = 0;  // in etcd's header; 0: it refused
  Difference difference;      // both answers
};
[[nodiscard]] Compared compare(const Request& request, const Answer& etcd, const Answer& aspen);

// Cluster, member and term.
void drop_identity(etcdserverpb::ResponseHeader& header);

}  // namespace aspen::interop
