// The requests to one node that wait for their answers: responders whose type is known to their own
// functions alone, by number. A number is never used again, so a late answer finds nobody.
//
// Owner: a Session, under its lock. Bound: asks_max; a request that nobody answers gives way when
// the table is full and it has waited for patience_max.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "node/actors/remote/message_kind.h"
#include "node/actors/runtime/responder.h"
#include "node/base/time.h"

namespace aspen::remote {

inline constexpr std::size_t asks_max = 262'144;
inline constexpr Duration patience_max = std::chrono::minutes(5);

class Awaited {
  struct Kind {
    void (*move)(void* from, void* to) noexcept;
    void (*destroy)(void* responder) noexcept;
    void (*answer)(void* responder, Decoder& in) noexcept;
    void (*fail)(void* responder, const Error& error) noexcept;
    void (*release)(void* responder) noexcept;
  };
  template <class T>
  struct KindOf {
    using Responder = actor::Responder<T>;
    static void move(void* from, void* to) noexcept {
      std::construct_at(static_cast<Responder*>(to), std::move(*static_cast<Responder*>(from)));
    }
    static void destroy(void* responder) noexcept {
      std::destroy_at(static_cast<Responder*>(responder));
    }
    static void answer(void* responder, Decoder& in) noexcept {
      static_cast<Responder*>(responder)->reply(read_answer<T>(in));
    }
    static void fail(void* responder, const Error& error) noexcept {
      static_cast<Responder*>(responder)->fail(error);
    }
    static void release(void* responder) noexcept { static_cast<Responder*>(responder)->release(); }
    static constexpr Kind kind{&move, &destroy, &answer, &fail, &release};
  };

 public:
  // One that is not taken yet.
  class Source {
   public:
    template <class T>
    explicit Source(actor::Responder<T>& responder) noexcept
        : responder_(&responder), kind_(&KindOf<T>::kind) {
      static_assert(sizeof(responder) == sizeof(actor::Responder<void>));
    }

   private:
    friend class Awaited;
    void* responder_;
    const Kind* kind_;
  };

  Awaited() noexcept = default;
  explicit Awaited(const Source& source) noexcept : kind_(source.kind_) {
    kind_->move(source.responder_, place_.data());
  }
  Awaited(Awaited&& other) noexcept { take(other); }
  Awaited& operator=(Awaited&& other) noexcept {
    if (this != &other) {
      clear();
      take(other);
    }
    return *this;
  }
  ~Awaited() { clear(); }

  [[nodiscard]] explicit operator bool() const noexcept { return kind_ != nullptr; }
  // Precondition for all: there is one.
  void answer(Decoder& in) noexcept { kind_->answer(place_.data(), in); }
  void fail(const Error& error) noexcept { kind_->fail(place_.data(), error); }
  // Nobody is there any more who could be told.
  void release() noexcept { kind_->release(place_.data()); }

 private:
  void take(Awaited& other) noexcept {
    kind_ = other.kind_;
    if (kind_ != nullptr) kind_->move(other.place_.data(), place_.data());
    other.clear();
  }
  void clear() noexcept {
    if (kind_ != nullptr) kind_->destroy(place_.data());
    kind_ = nullptr;
  }

  alignas(std::max_align_t) std::array<std::byte, sizeof(actor::Responder<void>)> place_;
  const Kind* kind_ = nullptr;
};

class OpenAsks {
 public:
  // Makes room, if the table is full and its oldest request has waited for too long: that one is
  // given back. False if there is none.
  [[nodiscard]] bool make_room(Instant now, Awaited& expired) noexcept;
  // Precondition: there is room.
  [[nodiscard]] std::uint64_t add(Awaited&& awaited, Instant now);
  // Empty if nobody waits for it.
  [[nodiscard]] Awaited take(std::uint64_t number) noexcept;
  struct Numbered {
    std::uint64_t number;
    Awaited awaited;
  };
  [[nodiscard]] std::vector<Numbered> take_all();
  [[nodiscard]] std::size_t size() const noexcept { return count_; }

 private:
  struct Slot {
    Awaited awaited;
    std::uint32_t generation = 1;
    Instant since;
  };
  std::deque<Slot> slots_;  // a number is a generation and a place in here
  std::vector<std::uint32_t> free_;
  std::size_t count_ = 0;
  std::size_t searched_ = 0;
};

}  // namespace aspen::remote
