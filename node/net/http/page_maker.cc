#include "node/net/http/page_maker.h"

#include <utility>

#include "node/port/thread_name.h"

namespace aspen::net {

PageMaker::PageMaker(const PageSources& sources, std::function<void()> notice)
    : sources_(sources), notice_(std::move(notice)), thread_([this] { run(); }) {}

PageMaker::~PageMaker() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void PageMaker::ask(std::uint64_t connection, const HttpRequest& request) {
  {
    const std::lock_guard lock(mutex_);
    asked_.push_back({connection, std::string(request.method), std::string(request.path),
                      std::string(request.query)});
  }
  changed_.notify_one();
}

std::vector<PageMaker::Made> PageMaker::collect() {
  const std::lock_guard lock(mutex_);
  return std::exchange(made_, {});
}

void PageMaker::run() {
  name_this_thread("http-pages");
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stopping_ || !asked_.empty(); });
    if (stopping_) return;
    const Asked next = std::move(asked_.front());
    asked_.pop_front();
    lock.unlock();
    Made made{next.connection, page({next.method, next.path, next.query}, sources_)};
    lock.lock();
    made_.push_back(std::move(made));
    notice_();
  }
}

}  // namespace aspen::net
