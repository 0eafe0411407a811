// What an actor of some protocol can be told from another node: its messages by their keys, and how
// each is delivered. One constant for each protocol (remote_ref.h).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "node/actors/remote/message_kind.h"
#include "node/actors/runtime/ref.h"
#include "node/base/error.h"
#include "node/base/ids.h"

namespace aspen::remote {

class Session;
struct Distant;

// Who asked from another node: where its answer goes.
struct Caller {
  Session* session = nullptr;
  std::uint32_t life = 0;
  std::uint64_t ask = 0;
  // Any thread. `write` puts the answer into words.
  void answer(void (*write)(Encoder& out, const void* answer), const void* answer) const noexcept;
};

// What a Ref to an actor of another node leads to.
struct Represented {
  std::unique_ptr<actor::RemoteTarget> owner;
  void* target = nullptr;       // the same as a RemoteActor of its protocol
  Session** session = nullptr;  // the owner's pointer, which is cleared when the session ends
};

struct Speaker {
  struct Message {
    const MessageKind* kind;
    // Possible errors: those of Ref::tell, invalid_argument (malformed).
    Result<void> (*deliver)(const actor::AnyRef& to, Decoder& in, const Caller& caller) noexcept;
  };
  const void* protocol;  // its tag
  std::span<const Message> messages;
  Represented (*represent)(Session& session, Distant& actor);

  // `qualifier`: MessageKind::qualifier() of the sender.
  // Possible errors: unsupported, with words for the sender.
  [[nodiscard]] Result<const Message*> find(std::uint64_t key,
                                            std::uint32_t qualifier) const noexcept;
  // Of a message with this key; empty if there is none.
  [[nodiscard]] std::string_view name_of(std::uint64_t key) const noexcept;
  // Possible errors: unsupported (it has messages, and none of them is serializable).
  [[nodiscard]] Result<void> check_serializable() const;
  // What others are told, to know whom they can speak with.
  [[nodiscard]] std::vector<std::uint64_t> keys() const;
  // Whether it has a message in common with one that has these keys, or neither has any.
  [[nodiscard]] bool understands(const std::vector<std::uint64_t>& keys) const noexcept;
};

// An actor of this node that others know; empty once it has ended.
struct KnownActor {
  actor::AnyRef actor = {};
  const Speaker* speaks = nullptr;
};

// ---- which actor a ref means

// An actor of some node, for all nodes. An id is never used again in one incarnation.
struct ActorAddress {
  PeerId node;
  std::uint64_t actor = 0;  // 0: nobody
  friend bool operator==(const ActorAddress&, const ActorAddress&) = default;
};

class RefPort {
 public:
  // Makes an actor of this node known. Possible errors: unsupported (a remote actor that is not
  // ours), overloaded.
  [[nodiscard]] virtual Result<ActorAddress> address_of(const actor::AnyRef& actor,
                                                        const Speaker& speaks) noexcept = 0;
  // Possible errors: overloaded.
  [[nodiscard]] virtual Result<actor::AnyRef> actor_at(const ActorAddress& address,
                                                       const Speaker& speaks) noexcept = 0;

 protected:
  ~RefPort() = default;
};

}  // namespace aspen::remote
