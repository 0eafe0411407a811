// A call with one request and one answer, without its wire: the server that carries it implements
// Call, the service answers it, and neither knows more of the other.
//
// Owner: the call itself: it lasts until its service has ended it. Thread: any. Nothing here
// blocks.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>

#include "node/api/pipeline/caller.h"
#include "node/api/pipeline/status.h"
#include "node/base/error.h"

namespace aspen::pipeline {

// A message in the pieces that it came in, which follow each other.
using MessageParts = std::span<const std::string_view>;

class Call {
 public:
  // Writes the encoded answer to memory of the server.
  using Write = std::function<void(char* to)>;

  [[nodiscard]] virtual const Caller& caller() const noexcept = 0;
  // The client has gone, or the server has stopped: nothing but refuse() makes sense.
  [[nodiscard]] virtual bool finished() const noexcept = 0;

  // A service calls exactly one of the following, once, and touches the call no more.
  //
  // `write` is called before answer() returns, or never if nobody waits for the answer any more or
  // there is no room for it.
  virtual void answer(std::size_t size_bytes, const Write& write) = 0;
  // Precondition: error.code is not ok.
  virtual void refuse(const Error& error, const StatusOf& status_of) = 0;
  // With the status that the method has for the error.
  virtual void refuse(const Error& error) = 0;

 protected:
  ~Call() = default;
};

}  // namespace aspen::pipeline
