#include "node/backup/base_backup.h"

#include <chrono>

#include "node/port/thread_name.h"

namespace aspen::backup {

void BaseBackup::poll() {
  constexpr auto pause = std::chrono::seconds(30);
  const auto now = std::chrono::steady_clock::now();
  if (running_.valid()) {
    if (running_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    const auto made = running_.get();
    if (made) {
      options_.progress("created the base backup that the changes follow");
    } else {
      options_.progress(made.error().message + ": trying again in 30 s");
      options_.on_retry(made.error());
      wanted_ = true;
      next_ = now + pause;
    }
  }
  if (!wanted_ || now < next_) return;
  wanted_ = false;
  running_ = std::async(std::launch::async, [this] {
    name_this_thread("base-backup");
    return create_backup(cluster_, {options_.location, {}, stop_.get_token()});
  });
}

}  // namespace aspen::backup
