#include "tests/sim/sites/machine.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {

Machine::Machine(World& world, std::size_t of_site, std::string called)
    : site(of_site), name(std::move(called)), world_(world) {
  files_.set_capacity(std::uint64_t{1} << 30U);
}

Result<void> Machine::ObservedState::write(const StateBatch& batch) {
  return MemoryStateStore::write(batch).map(
      [this] { machine_.world_.model.observe(machine_.site, machine_.cluster_, *this); });
}

void Machine::start() {
  constexpr std::uint64_t segment_bytes = 128 * 1024;
  node::Process& process = *(process_ = std::make_unique<node::Process>());
  process.directory = std::make_unique<data_directory::DataDirectory>(
      data_directory::DataDirectory::Parts{files_, world_.entropy, *this}, node::data_dir);
  const bool failed = process.directory->open() || process.directory->load_identity(name);
  ASPEN_ASSERT(!failed);
  actor::SystemOptions options;
  options.seed = world_.entropy.u64();
  options.on_failure = [](const actor::FailureEvent&) {};  // injected faults cause many
  options.on_give_up = [this](const Error& error) { fail("supervision", error); };
  const auto delay = [this](std::size_t worker) {
    return to_duration(worker == 0 ? 0 : world_.dice.exponential(300));
  };
  process.system = std::make_unique<actor::SimSystem>(options, world_.sim(),
                                                      actor::SimWorkers{node::workers, delay});
  const auto open_log = [this](const Identity& identity) -> Result<std::shared_ptr<LogStore>> {
    cluster_ = identity.cluster;
    return storage::wal::SegmentLog::open(files_, node::log_options(identity, segment_bytes));
  };
  const auto ignore = [](NodeId, const auto&) {};
  process.spawn({name,
                 world_.network.host(name),
                 world_.clock,
                 world_.entropy,
                 *this,
                 *this,
                 files_,
                 state_,
                 open_log,
                 segment_bytes,
                 {ignore, ignore}},
                {});
  services_.emplace(services::Options{"0"},
                    services::Ports{*process.entry, world_.clock, process.telemetry});
  up_ = true;
}

void Machine::lose_power() {
  up_ = false;
  while (!exchanges.empty()) exchanges.back()->break_off();
  services_->stop();
  process_->crash();
  run_tasks();
  services_.reset();
  process_.reset();
  Prng prng(world_.dice.next());
  files_.restart(contract::Crash::power, prng);
  state_.crash(world_.dice.below(state_.unflushed() + 1));
}

void Machine::post(std::function<void()> task) {
  if (tasks_.empty()) world_.after(0, [this] { run_tasks(); });
  tasks_.push_back(std::move(task));
}

void Machine::run_tasks() {
  for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
}

void Machine::fail(std::string_view component, const Error& error) noexcept {
  world_.violate("a node never ends by itself",
                 fmt::format("{}: {}: {}", name, component, error.what));
}

}  // namespace aspen::sim::sites
