// Sends the clients' requests through the pipelines of whole nodes, and checks each answer against
// the history that the nodes applied (the witness).
#pragma once

#include <cstddef>
#include <string>

#include "node/api/pipeline/pipeline.h"
#include "tests/sim/workload.h"

namespace aspen::sim::node {

class World;

class Clients final : public Workload {
 public:
  explicit Clients(World& world);

  // Of all that was told to clients.
  void check_end();

 private:
  void send(AttemptId id, std::size_t node) override;
  [[nodiscard]] Revision newest_revision() const override;
  void count_answer(const Attempt& attempt) override;

  void send_write(AttemptId id, pipeline::Pipeline& entry);
  void send_read(AttemptId id, pipeline::Pipeline& entry);
  [[nodiscard]] pipeline::RequestContext caller_of(AttemptId id) const;
  template <class T>
  [[nodiscard]] pipeline::Done<T> taking(AttemptId id);
  void read_into(Answer& answer, const kv::RangeResponse& response) const;
  void read_into(Answer&, const kv::PutResponse&) const {}
  void read_into(Answer& answer, const kv::DeleteRangeResponse& response) const;
  void read_into(Answer& answer, const kv::TxnResponse& response) const;
  void read_into(Answer&, const kv::CompactResponse&) const {}

  void check_write(AttemptId id);
  void check_erase(AttemptId id);
  void check_swap(AttemptId id);
  void check_seen(AttemptId id);
  [[nodiscard]] bool is_seen(const Seen* seen, const std::string& key, Revision revision);

  World& world_;
};

}  // namespace aspen::sim::node
