#include "node/replica/state/defragmenter.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/replica/errors.h"

namespace aspen::replica {

void Defragmenter::add(kv::Revision compacted, actor::Responder<Defragmented>&& responder) {
  if (cleaning_.size() + reclaiming_.size() >= limits::physical_waits_max) {
    return responder.fail(error_overloaded);
  }
  cleaning_.emplace(compacted, std::move(responder));
}

Defragmenter::Responders Defragmenter::advance(const kv::Store& store, StateStore& state) {
  if (!reclaiming_.empty()) {
    return state.reclaiming() ? Responders() : std::exchange(reclaiming_, {});
  }
  while (!cleaning_.empty()) {
    if (store.clean_pending() && store.cleaned() < cleaning_.begin()->first) break;
    reclaiming_.push_back(std::move(cleaning_.extract(cleaning_.begin()).mapped()));
  }
  ASPEN_ASSERT(reclaiming_.size() <= limits::physical_waits_max);
  if (!reclaiming_.empty()) state.reclaim();
  return {};
}

void Defragmenter::fail(const Error& error) noexcept {
  for (auto& [revision, responder] : std::exchange(cleaning_, {})) responder.fail(error);
  for (auto& responder : std::exchange(reclaiming_, {})) responder.fail(error);
}

}  // namespace aspen::replica
