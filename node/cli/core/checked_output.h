// All that aspenctl prints to stdout passes through here, so that output that was cut short, as by
// a full disk, cannot pass for complete. The first failure is reported at once, with its reason.
//
// Owner: run(). Thread: one at a time.
#pragma once

#include <ostream>
#include <streambuf>

namespace aspen::cli {

class CheckedOutput final : private std::streambuf {
 public:
  CheckedOutput(std::ostream& out, std::ostream& err) : out_(out), err_(err) {}

  [[nodiscard]] std::ostream& stream() noexcept { return stream_; }
  // For output without an end: its reader may leave, as in `aspenctl watch KEY | head -1`.
  void allow_broken_pipe(bool allowed) noexcept { broken_pipe_allowed_ = allowed; }
  // Flushes. False if any output was lost.
  [[nodiscard]] bool finish();

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize size) override;
  int overflow(int byte) override;
  int sync() override;
  [[nodiscard]] bool check();

  std::ostream& out_;
  std::ostream& err_;
  std::ostream stream_{this};
  bool broken_pipe_allowed_ = false;
  bool failed_ = false;
};

}  // namespace aspen::cli
