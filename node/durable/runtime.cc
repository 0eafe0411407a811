#include "node/durable/runtime.h"

#include <algorithm>
#include <utility>

#include "node/actor/detail/thread_lock.h"
#include "node/actor/thread_system.h"
#include "node/durable/host.h"
#include "node/durable/router.h"

namespace aspen::durable {

namespace {

constexpr std::size_t durable_mailbox_capacity = 65'536;
constexpr Duration handover_timeout = std::chrono::seconds(3);

class Runtime final : public remote::Hosting {
 public:
  Runtime(remote::Node& node, store::StoreRef store, DurableOptions options)
      : node_(node), store_(store), options_(std::move(options)) {}

  Result<void> add(TypeTag tag, const std::string& name, std::optional<Behavior> behavior) {
    const actor::ThreadLockGuard guard(lock_);
    const remote::Node::Internals node = node_.internals();
    const Setup setup{store_, options_, Layout(options_.prefix, name), node.deps.log};
    if (std::ranges::any_of(types_, [&](const Type& each) {
          return each.tag == tag || each.layout.root() == setup.layout.root();
        })) {
      return fail(Code::already_exists,
                  "this node already has an entity type of that name or class");
    }
    const auto router = node.system->spawn<Router>({.mailbox_capacity = durable_mailbox_capacity},
                                                   setup, std::ref(node_));
    if (!router) return tl::unexpected(router.error());
    types_.push_back({tag, setup.layout, *router, {}});
    if (!behavior) return {};
    const Environment environment{.behavior = std::move(*behavior),
                                  .layout = setup.layout,
                                  .layout_of = [this](TypeTag other) { return layout_of(other); },
                                  .dedup_window = options_.dedup_window,
                                  .host = node.deps.entropy.u64() | 1U};
    const auto host = node.system->spawn<Host>(
        {.mailbox_capacity = durable_mailbox_capacity, .worker = actor::next_worker}, setup,
        environment, actor::Recipient<HostStatus>(*router));
    if (!host) return tl::unexpected(host.error());
    types_.back().host = *host;
    return node_.expose(exposed_name(environment.host), *host);
  }

  [[nodiscard]] actor::Recipient<Send> router_of(TypeTag tag) {
    const actor::ThreadLockGuard guard(lock_);
    const auto type = std::ranges::find(types_, tag, &Type::tag);
    return type == types_.end() ? actor::Recipient<Send>() : type->router;
  }

  void stop() override {
    std::vector<HostRef> hosts;
    {
      const actor::ThreadLockGuard guard(lock_);
      for (Type& type : types_) hosts.push_back(std::exchange(type.host, {}));
    }
    // All leave at the same time, and share one deadline.
    for (const HostRef& host : hosts) host.ask_from_outside(Leave{}, [](Result<void>&&) {});
    actor::System& system = *node_.internals().system;
    const Instant deadline = system.now() + handover_timeout;
    for (const HostRef& host : hosts) {
      ASPEN_MAYBE(system.ask(host, Leave{}, std::max(deadline - system.now(), Duration(0))));
    }
  }

 private:
  struct Type {
    TypeTag tag;
    Layout layout;
    actor::Recipient<Send> router;
    HostRef host;
  };

  [[nodiscard]] std::optional<Layout> layout_of(TypeTag tag) {
    const actor::ThreadLockGuard guard(lock_);
    const auto type = std::ranges::find(types_, tag, &Type::tag);
    return type == types_.end() ? std::nullopt : std::optional(type->layout);
  }

  remote::Node& node_;
  const store::StoreRef store_;
  const DurableOptions options_;
  actor::ThreadLock lock_;  // of types_
  std::vector<Type> types_;
};

// Only use_store() sets a node's Hosting.
Runtime* runtime_of(remote::Node& node) noexcept {
  return static_cast<Runtime*>(node.internals().hosting.get());
}

Result<void> check_options(const DurableOptions& options) {
  using std::chrono::hours;
  if (options.prefix.size() > key_bytes_max) {
    return fail(Code::invalid_argument, "prefix is too long (limit 512 bytes)");
  }
  if (options.lease < std::chrono::seconds(1) || options.lease > hours(1)) {
    return fail(Code::invalid_argument, "lease must be between 1 s and 1 h");
  }
  if (options.dedup_window < options.lease || options.dedup_window > hours(24 * 365)) {
    return fail(Code::invalid_argument, "dedup_window must be between the lease and one year");
  }
  return {};
}

}  // namespace

Result<void> use_store(remote::Node& node, store::StoreRef store, DurableOptions options) {
  if (node.internals().system == nullptr) {
    return fail(Code::failed_precondition, "start the node before use_store()");
  }
  if (runtime_of(node) != nullptr)
    return fail(Code::already_exists, "the node has a store already");
  if (!store) return fail(Code::invalid_argument, "the store's ref is empty");
  if (const Result<void> sound = check_options(options); !sound) return sound;
  if (options.clock == nullptr) options.clock = &actor::machine_clock();
  node.internals().hosting = std::make_unique<Runtime>(node, store, std::move(options));
  return {};
}

Result<void> add_type(remote::Node& node, TypeTag type, const std::string& name,
                      std::optional<Behavior> behavior) {
  Runtime* const runtime = runtime_of(node);
  if (runtime == nullptr) {
    return fail(Code::failed_precondition, "the node has no store: call use_store() first");
  }
  if (name.empty() || name.size() > name_bytes_max || name.find('/') != std::string::npos) {
    return fail(Code::invalid_argument, "an entity type's name must be 1 to 128 bytes without '/'");
  }
  return runtime->add(type, name, std::move(behavior));
}

actor::Recipient<Send> router_of(remote::Node& node, TypeTag type) {
  Runtime* const runtime = runtime_of(node);
  return runtime == nullptr ? actor::Recipient<Send>() : runtime->router_of(type);
}

Result<std::string> ask_router(actor::System& system, const actor::Recipient<Send>& router,
                               Send send) {
  const Duration patience = send.timeout + router_grace;
  return system.ask(actor::RefTo<Router>(router.address()), std::move(send), patience);
}

}  // namespace aspen::durable
