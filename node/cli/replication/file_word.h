// What is said through files, as to a program in a pod: it ends when somebody writes something into
// one, and another one is there as long as something holds.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>

namespace aspen::cli {

// Owner: the command. A thread of its own looks ten times a second.
class FileWord {
 public:
  // Empty: nobody will say anything.
  explicit FileWord(std::string path);

  // Requested when the file has come to hold something.
  [[nodiscard]] std::stop_token token() const noexcept { return said_.get_token(); }

 private:
  std::stop_source said_;
  std::jthread thread_;  // last: it ends first
};

// Owner: the command. Thread: one.
class FileMark {
 public:
  // Empty: nobody looks. What a command left that was killed goes at once.
  explicit FileMark(std::string path);
  ~FileMark() { set(false); }
  FileMark(const FileMark&) = delete;
  FileMark& operator=(const FileMark&) = delete;

  // What cannot be written is not there: whoever looks learns nothing wrong.
  void set(bool holds);

 private:
  const std::string path_;
  bool there_ = false;
};

// A number that the next run of a command is to know.
//
// Owner: the command. Thread: one.
class FileNumber {
 public:
  // Empty: nobody keeps it.
  explicit FileNumber(std::string path) : path_(std::move(path)) {}

  // 0 if there is none.
  [[nodiscard]] std::int64_t read() const;
  void write(std::int64_t number);

 private:
  const std::string path_;
  std::int64_t written_ = 0;
};

}  // namespace aspen::cli
