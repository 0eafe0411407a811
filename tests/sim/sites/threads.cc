#include "tests/sim/sites/threads.h"

#include <cstddef>
#include <functional>
#include <utility>

#include "node/base/assert.h"

namespace aspen::sim::sites {

Threads::Id Threads::start_thread(std::function<void()> body) {
  return start(std::move(body), current_ != nullptr ? current_->process : all_.size());
}

Threads::Id Threads::start(std::function<void()> body, Id process) {
  constexpr std::size_t stack_bytes = std::size_t{512} * 1024;
  all_.push_back({std::move(body), process, std::make_unique_for_overwrite<char[]>(stack_bytes)});
  ucontext_t& context = all_.back().context;
  ::getcontext(&context);
  context.uc_stack = {all_.back().stack.get(), 0, stack_bytes};
  context.uc_link = &scheduler_;
  ::makecontext(&context, enter, 0);
  resume_at(sim_.now(), all_.back());
  return all_.size() - 1;
}

void Threads::enter() {
  std::exchange(current_->body, nullptr)();
  current_->ended = true;
}

void Threads::resume_at(Instant at, Thread& thread) {
  sim_.schedule(at, [this, &thread, turns = thread.turns] {
    if (thread.ended || thread.turns != turns) return;
    ++thread.turns;
    current_ = &thread;
    ::swapcontext(&scheduler_, &thread.context);
    current_ = nullptr;
    if (!thread.ended) return;
    thread.stack.reset();
    notify(&thread);
  });
}

void Threads::kill(Id process) {
  for (Thread& each : all_) each.ended = each.ended || each.process == process;
  notify(&all_[process]);
}

bool Threads::wait(const void* event, Instant by) {
  ASPEN_ASSERT(current_ != nullptr);
  if (by != Instant::never()) resume_at(by, *current_);
  const auto entry = waiting_.emplace(event, current_);
  ::swapcontext(&current_->context, &scheduler_);
  waiting_.erase(entry);
  return sim_.now() < by;
}

bool Threads::join(Id thread, Instant by) {
  while (runs(thread) && wait(&all_[thread], by)) {
  }
  return !runs(thread);
}

void Threads::notify(const void* event) {
  for (auto [at, end] = waiting_.equal_range(event); at != end; ++at)
    resume_at(sim_.now(), *at->second);
}

}  // namespace aspen::sim::sites
