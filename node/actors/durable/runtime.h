// What the templates of durable.h need from the rest of the module, without the entity's type.
//
// Threads: any, but an Instance and its Effects belong to the actor that hosts them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/durable/admin.h"
#include "node/actors/durable/attempt_token.h"
#include "node/actors/durable/message.h"
#include "node/actors/durable/options.h"
#include "node/actors/remote/node.h"
#include "node/actors/runtime/ref.h"
#include "node/actors/store/store.h"
#include "node/base/error.h"
#include "node/base/time.h"

namespace aspen::durable {

// Part of an effect's reason in the stored EffectFailed.
inline constexpr const char* outcome_unknown_suffix = "; an attempt may have taken effect";

// Identifies a type of entity within one program.
using TypeTag = const void*;

// What one run of a handler wants, besides its state.
struct Effects {
  struct Post {
    TypeTag type;
    std::string key;
    Message message;
  };
  struct Reminder {
    std::string name;
    Duration delay;
    std::optional<Message> message;  // none: cancel
    Duration period = {};            // zero: once
  };
  const std::string& key;
  WallTime now;
  bool exists = false;  // the entity has a stored state
  bool stored = false;  // the message comes from the store, so none of its fields may be skipped
  std::vector<Post> posts = {};
  std::vector<Reminder> reminders = {};
  std::vector<Message> external = {};  // of Context::effect()
  bool erase = false;
  std::optional<Error> refusal = {};  // the error that the handler returned
  std::optional<Error> fault = {};    // a message could not be encoded
};

// An object of the user's class. Its functions may throw what the user's code throws.
class Instance {
 public:
  virtual ~Instance() = default;
  // Why the bytes are not this type's state; empty if they are.
  [[nodiscard]] virtual std::string load(std::string_view state) = 0;
  [[nodiscard]] virtual Result<std::string> save() const = 0;
  // The encoded reply. Precondition: the kind is one of Behavior::handlers.
  [[nodiscard]] virtual Result<std::string> handle(const Encoded& message, Effects& effects) = 0;
};

struct EffectAttempt {
  std::string payload;
  std::string idempotency_key;
  std::string entity;
  std::uint32_t number = 0;
  std::optional<AttemptToken> token = {};
};
struct EffectRunner {
  MessageType type;
  EffectOptions options;
  std::function<void(const EffectAttempt&, actor::Responder<Message>&&)> start;
};

struct Behavior {
  struct Handler {
    std::uint64_t kind = 0;
    bool query = false;  // it is const
    MessageType type = {};
    // If the message is an EffectFailed<M>: M, and what makes the message.
    const Schema* effect = nullptr;
    Message (*effect_failed)(const EffectAttempt&, const std::string& reason) = nullptr;
  };
  std::vector<Handler> handlers;
  std::function<std::unique_ptr<Instance>()> make;
};

// A request to the router of a type. The reply is as remote::write_answer() encodes it.
struct Send {
  using Reply = std::string;
  std::string key;
  std::string id;
  Encoded message;
  Duration timeout;
};
// The router answers at the request's timeout; its asker waits this much longer.
inline constexpr Duration router_grace = std::chrono::seconds(1);
inline constexpr Duration timeout_max = std::chrono::hours(1);

// Connects the durable actors of a node to their store. Call it once, before host(), proxy() and
// entity(). Possible errors: invalid_argument (an option), failed_precondition (the node is not
// started), already_exists.
Result<void> use_store(remote::Node& node, store::StoreRef store, DurableOptions options = {});

struct TypeInfo {
  TypeTag tag = nullptr;
  std::vector<std::string> messages;  // their names
  std::optional<Behavior> behavior;   // none: the node only sends
};
// Possible errors: see durable.h and effect.h.
Result<void> add_type(remote::Node& node, const std::string& name, TypeInfo type);
Result<void> add_runner(remote::Node& node, EffectRunner runner);
// Empty if the type was not added.
[[nodiscard]] actor::Recipient<Send> router_of(remote::Node& node, TypeTag type);
[[nodiscard]] AdminRef admin_of(remote::Node& node, TypeTag type);
// System::ask() for a router.
[[nodiscard]] Result<std::string> ask_router(actor::System& system,
                                             const actor::Recipient<Send>& router, Send send);

inline constexpr std::size_t durable_mailbox_capacity = 65'536;

inline constexpr Error no_store{Code::failed_precondition,
                                "the node has no store: call use_store() first"};
inline constexpr Error unknown_type{
    Code::failed_precondition,
    "this node does not know the entity's type: call host() or proxy() for it first"};
inline constexpr Error key_too_long{Code::invalid_argument,
                                    "an entity's key is too long (limit 512 bytes)"};

}  // namespace aspen::durable
