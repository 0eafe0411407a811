// A private temporary folder in which a snapshot is unpacked and checked. The destructor removes
// it. If the process is killed, the next one that makes such a folder there removes it.
//
// Owner: the caller. Thread: one; calls block on the disk. A stop request removes the folder at
// once, on the requesting thread, because the process may end right after it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "node/backup/failure.h"
#include "node/backup/store.h"
#include "node/base/error.h"
#include "node/port/file_system.h"

namespace aspen::backup {

class Scratch {
 public:
  // Takes the first of these that is writable and has the space: the folder of `backup`, if the
  // store is local and not encrypted; $TMPDIR or /tmp; /dev/shm, if TMPDIR is unset and
  // /tmp is not writable. Possible codes: no_space; unsupported (TMPDIR is unset and /tmp is not
  // writable, as in a container with a read-only root); permission_denied.
  [[nodiscard]] static Outcome<std::unique_ptr<Scratch>> make(const BackupStore& store,
                                                              const std::string& backup,
                                                              std::uint64_t size_bytes,
                                                              const std::stop_token& stop);
  Scratch(std::string path, std::unique_ptr<FileLock> lock, const std::stop_token& stop)
      : path_(std::move(path)), lock_(std::move(lock)), on_stop_(stop, [this] { remove(); }) {}
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  ~Scratch() { remove(); }

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  // An error of this folder, with the next step.
  [[nodiscard]] Failure failure(const Error& error) const;

 private:
  void remove() const;

  const std::string path_;
  const std::unique_ptr<FileLock> lock_;
  const std::stop_callback<std::function<void()>> on_stop_;
};

}  // namespace aspen::backup
