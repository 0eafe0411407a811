#include "node/cli/replication/file_word.h"

#include <chrono>
#include <cstdio>
#include <fstream>
#include <utility>

#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::cli {
namespace {

bool has_content(const std::string& path) {
  std::ifstream file(path);
  return file.peek() != std::ifstream::traits_type::eof();
}

}  // namespace

FileWord::FileWord(std::string path) {
  if (path.empty()) return;
  thread_ = std::jthread([this, path = std::move(path)](const std::stop_token& stop) {
    name_this_thread("file-word");
    constexpr auto pause = std::chrono::milliseconds(100);
    while (!has_content(path)) {
      if (!sleep_unless_stopped(stop, pause)) return;
    }
    said_.request_stop();
  });
}

FileMark::FileMark(std::string path) : path_(std::move(path)), there_(!path_.empty()) {
  set(false);
}

void FileMark::set(bool holds) {
  if (holds == there_ || path_.empty()) return;
  there_ = holds;
  if (holds) {
    std::ofstream(path_) << "yes\n";
  } else {
    static_cast<void>(std::remove(path_.c_str()));
  }
}

std::int64_t FileNumber::read() const {
  std::ifstream file(path_);
  std::int64_t number = 0;
  return file >> number ? number : 0;
}

void FileNumber::write(std::int64_t number) {
  if (path_.empty() || number == written_) return;
  written_ = number;
  std::ofstream(path_) << number << "\n";
}

}  // namespace aspen::cli
