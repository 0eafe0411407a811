#include "node/cli/base_backup.h"

#include "node/cli/backups.h"
#include "node/port/thread_name.h"

namespace aspen::cli {

void BaseBackup::look() {
  constexpr auto pause = std::chrono::seconds(30);
  const auto now = std::chrono::steady_clock::now();
  if (under_way_.valid()) {
    if (under_way_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    const auto made = under_way_.get();
    if (made) {
      progress_("created the base backup that the changes follow");
    } else {
      progress_(made.error().message + ": trying again in 30 s");
      wanted_ = true;
      next_ = now + pause;
    }
  }
  if (!wanted_ || now < next_) return;
  wanted_ = false;
  under_way_ = std::async(std::launch::async,
                          [options = options_, place = place_, stop = stop_.get_token()] {
                            name_this_thread("base-backup");
                            return backup_create(options, {place, {}, stop});
                          });
}

}  // namespace aspen::cli
