#include "node/actors/durable/runtime.h"

#include <algorithm>
#include <utility>

#include "node/actors/durable/admin_actor.h"
#include "node/actors/durable/host.h"
#include "node/actors/durable/router.h"
#include "node/actors/runtime/detail/thread_lock.h"
#include "node/actors/runtime/thread_system.h"

namespace aspen::durable {

namespace {

constexpr std::size_t effect_concurrency_max = 4096;
constexpr Duration handover_timeout = std::chrono::seconds(3);

std::uint32_t fingerprint_of(const Authenticator& authenticator) {
  if (!authenticator.secret()) return 0;
  const Digest digest = authenticator.mac("the application of durable actors");
  return remote::mark_of(std::string(digest.begin(), digest.end())) | 1U;
}

class Runtime final : public remote::Hosting {
 public:
  struct Type {
    TypeTag tag;
    Layout layout;
    actor::RefTo<Router> router;
    HostRef host = {};
    AdminRef admin = {};
    Error refusal = {};  // its keys belong to another application
  };

  Runtime(remote::Node& node, store::StoreRef store, DurableOptions options)
      : node_(node), store_(store), options_(std::move(options)) {}

  Result<void> add(const std::string& name, TypeInfo type) {
    const TypeTag tag = type.tag;
    const actor::ThreadLockGuard guard(lock_);
    const remote::Node::Internals node = node_.internals();
    const Setup setup{
        store_,
        options_,
        Layout(options_.prefix, name),
        node.deps.log,
        {options_.application, fingerprint_of(node.deps.authenticator), type.messages}};
    if (std::ranges::any_of(types_, [&](const Type& each) {
          return each.tag == tag || each.layout.root() == setup.layout.root();
        })) {
      return fail(Code::already_exists,
                  "this node already has an entity type of that name or class");
    }
    const auto on_admission = [this, index = types_.size()](const Error& refusal) {
      const actor::ThreadLockGuard held(lock_);
      types_[index].refusal = refusal;
    };
    const auto router = node.system->spawn<Router>({.mailbox_capacity = durable_mailbox_capacity},
                                                   setup, std::ref(node_), on_admission);
    if (!router) return tl::unexpected(router.error());
    types_.push_back({tag, setup.layout, *router});
    Type& added = types_.back();
    if (type.behavior) {
      if (Result<void> hosted = start_host(added, setup, *type.behavior); !hosted) return hosted;
    }
    return spawn_admin(*node.system, setup, added.router, added.host).map([&added](AdminRef admin) {
      added.admin = admin;
    });
  }

  Result<void> add(EffectRunner runner) {
    const actor::ThreadLockGuard guard(lock_);
    const Signature& own = runner.type.schema->signature;
    for (EffectRunner& each : runners_) {
      const Signature& other = each.type.schema->signature;
      if (other.name != own.name || other.shape != own.shape) continue;
      if (&other != &own) {
        return fail(Code::already_exists, "two effects are called " + own.name +
                                              " and have the same required fields: rename one");
      }
      each = std::move(runner);
      return {};
    }
    runners_.push_back(std::move(runner));
    return {};
  }

  template <class T>
  [[nodiscard]] std::optional<T> find(TypeTag tag, T Type::*member) {
    const actor::ThreadLockGuard guard(lock_);
    const auto type = std::ranges::find(types_, tag, &Type::tag);
    return type == types_.end() ? std::nullopt : std::optional((*type).*member);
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
  Result<void> start_host(Type& type, const Setup& setup, const Behavior& behavior) {
    const remote::Node::Internals node = node_.internals();
    const auto may_post = [this](TypeTag other) {
      const Error refusal = find(other, &Type::refusal).value_or(unknown_type);
      return refusal.code == Code::ok ? Result<void>() : tl::unexpected(refusal);
    };
    const Environment environment{
        .behavior = behavior,
        .layout = setup.layout,
        .may_post = may_post,
        .layout_of = [this](TypeTag other) { return find(other, &Type::layout).value(); },
        .runner_of = [this](const Signature& effect) { return runner_of(effect); },
        .dedup_window = options_.dedup_window,
        .retry = options_.retry,
        .prng = Prng(node.deps.entropy.u64()),
        .host = node.deps.entropy.u64() | 1U};
    const auto host = node.system->spawn<Host>(
        {.mailbox_capacity = durable_mailbox_capacity, .worker = actor::next_worker}, setup,
        environment, actor::Recipient<HostStatus>(type.router));
    if (!host) return tl::unexpected(host.error());
    type.host = *host;
    return node_.expose(exposed_name(environment.host), *host);
  }

  [[nodiscard]] Result<EffectRunner> runner_of(const Signature& effect) {
    const actor::ThreadLockGuard guard(lock_);
    std::string why;
    for (const EffectRunner& runner : runners_) {
      if (runner.type.schema->signature.name != effect.name) continue;
      why = check_message(*runner.type.schema, effect);
      if (why.empty()) return runner;
    }
    if (why.empty())
      why = "no actor runs this effect: call run_effects<" + effect.name + ">() on every host";
    return fail(Code::failed_precondition, why);
  }

  remote::Node& node_;
  const store::StoreRef store_;
  const DurableOptions options_;
  actor::ThreadLock lock_;  // of the two lists
  std::vector<Type> types_;
  std::vector<EffectRunner> runners_;
};

// Only use_store() sets a node's Hosting.
Runtime* runtime_of(remote::Node& node) noexcept {
  return static_cast<Runtime*>(node.internals().hosting.get());
}

Result<void> check_policy(const RetryPolicy& policy) {
  if (policy.attempts > 0 && policy.delay_min >= std::chrono::milliseconds(1) &&
      policy.delay_min <= policy.delay_max && policy.delay_max <= std::chrono::hours(24 * 365)) {
    return {};
  }
  return fail(Code::invalid_argument,
              "retry needs attempts >= 1, and 1 ms <= delay_min <= delay_max <= one year");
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
  if (options.application.size() > name_bytes_max) {
    return fail(Code::invalid_argument, "application is too long (limit 128 bytes)");
  }
  if (options.uncompacted_revisions_max < 0) {
    return fail(Code::invalid_argument, "uncompacted_revisions_max must be 0 or more");
  }
  return check_policy(options.retry);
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

Result<void> add_type(remote::Node& node, const std::string& name, TypeInfo type) {
  Runtime* const runtime = runtime_of(node);
  if (runtime == nullptr) return tl::unexpected(no_store);
  if (name.empty() || name.size() > name_bytes_max || name.find('/') != std::string::npos) {
    return fail(Code::invalid_argument, "an entity type's name must be 1 to 128 bytes without '/'");
  }
  return runtime->add(name, std::move(type));
}

Result<void> add_runner(remote::Node& node, EffectRunner runner) {
  Runtime* const runtime = runtime_of(node);
  if (runtime == nullptr) return tl::unexpected(no_store);
  const EffectOptions& options = runner.options;
  if (options.timeout <= Duration::zero() || options.timeout > std::chrono::hours(24)) {
    return fail(Code::invalid_argument, "an effect's timeout must be positive and at most 24 h");
  }
  if (options.concurrency < 1 || options.concurrency > effect_concurrency_max) {
    return fail(Code::invalid_argument, "an effect's concurrency must be 1 to 4096");
  }
  return check_policy(options.retry).and_then([&] { return runtime->add(std::move(runner)); });
}

actor::Recipient<Send> router_of(remote::Node& node, TypeTag type) {
  Runtime* const runtime = runtime_of(node);
  if (runtime == nullptr) return {};
  return runtime->find(type, &Runtime::Type::router).value_or(actor::RefTo<Router>());
}

AdminRef admin_of(remote::Node& node, TypeTag type) {
  Runtime* const runtime = runtime_of(node);
  if (runtime == nullptr) return {};
  return runtime->find(type, &Runtime::Type::admin).value_or(AdminRef());
}

Result<std::string> ask_router(actor::System& system, const actor::Recipient<Send>& router,
                               Send send) {
  const Duration patience = send.timeout + router_grace;
  return system.ask(actor::RefTo<Router>(router.address()), std::move(send), patience);
}

}  // namespace aspen::durable
