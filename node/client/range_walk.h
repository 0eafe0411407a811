// The pairs of a range in order, all as of one revision, however many there are: they come in pages
// of some megabytes.
//
// Owner: the caller; the client outlives it. Thread: one; a call may block for the next page.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "etcd/rpc.pb.h"
#include "node/client/client.h"

namespace aspen::client {

class RangeWalk {
 public:
  // In place of Client::range().
  using Read =
      std::function<Outcome<etcdserverpb::RangeResponse>(const etcdserverpb::RangeRequest&)>;
  // [begin, end) as etcd writes it. The revision is that of the first page.
  RangeWalk(Client& client, std::string begin, std::string end, Read read = {});

  // The pair that it stands at, valid until next(); null behind the last one. Fails as the client,
  // and then may be called again; also if another cluster answers than before.
  [[nodiscard]] Outcome<const mvccpb::KeyValue*> now();
  // Precondition: now() gave a pair.
  void next() noexcept;
  // 0 before the first now().
  [[nodiscard]] std::int64_t revision() const noexcept { return request_.revision(); }
  // The id of the cluster that answers; 0 before the first now().
  [[nodiscard]] std::uint64_t cluster() const noexcept { return page_.header().cluster_id(); }

 private:
  [[nodiscard]] Outcome<void> read_page();

  Read read_;
  etcdserverpb::RangeRequest request_;  // of the next page
  etcdserverpb::RangeResponse page_;
  int at_ = 0;
  bool last_page_ = false;
};

}  // namespace aspen::client
