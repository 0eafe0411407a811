#include "node/actors/durable/admin_actor.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

namespace aspen::durable {

namespace {

// A listing has to read values. So many fit into a cluster's reply, even if all have the largest
// size.
constexpr std::size_t large_values_max = 32;
constexpr std::size_t listed_bytes_enough = 4 * 1024 * 1024;
constexpr Duration purge_timeout = std::chrono::seconds(30);
constexpr Duration withdraw_timeout = std::chrono::seconds(1);
constexpr Error no_dead_letter{Code::not_found, "there is no dead letter with this id"};

// A damaged record counts, so that it can be found and purged.
bool has_state(const store::KeyValue& item) {
  const Result<Record> record = decode_record(item.value);
  return !record || record->state;
}

bool is_pending_effect(const Mail& mail) {
  return mail.effect && mail.signature && !cancelled_signature(mail);
}

class Admin final : public actor::Actor<Admin, AdminProtocol> {
 public:
  using Ctx = actor::Context<Admin>;
  Admin(Setup setup, actor::Recipient<Send> router, HostRef host)
      : setup_(std::move(setup)), router_(router), host_(host) {}

  // Each request begins with a look at whose entities these are.
  template <class M>
  void on(M&& request, actor::Responder<typename M::Reply>&& responder, Ctx& context) {
    auto to = std::make_shared<actor::Responder<typename M::Reply>>(std::move(responder));
    if constexpr (requires { request.key; }) {
      if (request.key.size() > key_bytes_max) return to->fail(key_too_long);
    }
    if constexpr (requires { request.limit; }) {
      if (request.limit < 1 || request.limit > page_items_max) {
        return to->fail({Code::invalid_argument, "a page's limit must be 1 to 1000"});
      }
    }
    store::Txn look{.then = {store::Get{layout().application(), layout().owner(0)}}};
    run(context, std::move(look), to, [this, request, to](const Done& done, const Ctx& own) {
      const Result<void> admitted = layout().view_of(done.ranges[0]).admits(setup_.application);
      admitted ? serve(request, to, own) : to->fail(admitted.error());
    });
  }

 private:
  template <class T>
  using To = std::shared_ptr<actor::Responder<T>>;
  using Done = store::TxnResult;
  using Then = std::function<void(const Done&, const Ctx&)>;
  using Outcome = std::function<void(const Result<Done>&, const Ctx&)>;

  [[nodiscard]] const Layout& layout() const noexcept { return setup_.layout; }

  // An error of the store answers the request.
  template <class T>
  void run(const Ctx& context, store::Txn txn, const To<T>& to, const Then& then) {
    ask_store(context, setup_, std::move(txn),
              Outcome([to, then](const auto& done, const Ctx& own) {
                done ? then(*done, own) : to->fail(done.error());
              }));
  }

  // ---- pages

  template <class T>
  struct Listing {
    std::string prefix;
    To<Page<T>> to;
    std::function<std::optional<T>(const std::string& name, const store::KeyValue&)> convert;
    std::size_t left = 0;  // keys to read
    Page<T> page = {};
    std::size_t bytes = 0;
  };

  // Reads double in size until the page is full, or has cost enough.
  template <class T>
  void list(Listing<T> job, const std::string& from, std::size_t count, const Ctx& context) {
    const store::Get get{job.prefix + from, store::prefix_end(job.prefix),
                         static_cast<std::int64_t>(std::min(count, job.left))};
    const Outcome then = [this, job, count](const Result<Done>& done, const Ctx& own) mutable {
      if (!done) return job.page.next ? job.to->reply(job.page) : job.to->fail(done.error());
      job.page.next.reset();
      for (const store::KeyValue& item : done->ranges[0].items) {
        const std::string name = item.key.substr(std::min(item.key.size(), job.prefix.size()));
        if (std::optional<T> each = job.convert(name, item)) job.page.items.push_back(*each);
        if (done->ranges[0].more) job.page.next = name + '\0';
        job.bytes += item.value.size();
      }
      job.left -= std::min(count, job.left);
      const bool ends = !job.page.next || job.left == 0 || job.bytes >= listed_bytes_enough;
      ends ? job.to->reply(job.page) : list(job, *job.page.next, 2 * count, own);
    };
    ask_store(context, setup_, store::Txn{.then = {get}}, then);
  }

  void serve(const ListKeys& request, const To<ListKeys::Reply>& to, const Ctx& context) {
    const auto key = [](const std::string& name, const store::KeyValue& item) {
      return has_state(item) ? std::optional(name) : std::nullopt;
    };
    list<std::string>({layout().state({}), to, key, request.limit}, request.from, large_values_max,
                      context);
  }

  void serve(const ListDeadLetters& request, const To<ListDeadLetters::Reply>& to,
             const Ctx& context) {
    const auto letter = [this](const std::string& id, const store::KeyValue& item) {
      return layout().dead_letter(id, decode_mail(item.value).value_or(Mail()));
    };
    list<DeadLetter>({layout().dead({}), to, letter, request.limit}, request.from, large_values_max,
                     context);
  }

  // ---- entities

  void serve(const Exists& request, const To<bool>& to, const Ctx& context) {
    run(context, {.then = {store::Get{layout().state(request.key)}}}, to,
        [to](const Done& done, const Ctx&) {
          to->reply(std::ranges::any_of(done.ranges[0].items, has_state));
        });
  }

  void serve(const Purge& request, const To<void>& to, const Ctx& context) {
    store::Get posts = layout().queue(shard_of(request.key), MessageKind::post);
    posts.limit = commit_operations_max;
    run(context, {.then = {posts}}, to, [=, this](const Done& done, const Ctx& own) {
      purge_posts({request.key, posts, done.revision, to}, done.ranges[0], own);
    });
  }

  struct Purging {
    std::string key;
    store::Get posts;
    store::Revision began = 0;  // later posts stay
    To<void> to;
  };

  void purge_posts(Purging job, const store::Range& page, const Ctx& context) {
    store::Txn txn;
    for (const store::KeyValue& item : page.items) {
      const Result<Mail> mail = decode_mail(item.value);
      if (mail && mail->to == job.key && item.create_revision <= job.began) {
        txn.then.emplace_back(store::Delete{item.key});
      }
      job.posts.key = item.key + '\0';
    }
    txn.then.emplace_back(page.more ? job.posts : store::Get{layout().state(job.key)});
    run(context, std::move(txn), job.to,
        [this, job, more = page.more](const Done& done, const Ctx& own) {
          more ? purge_posts(job, done.ranges[0], own) : purge_record(job, done.ranges[0], own);
        });
  }

  // The owner of the shard erases the entity. No host can become one while the store is full.
  void purge_record(const Purging& job, const store::Range& found, const Ctx& context) {
    const store::KeyValue item = found.items.empty() ? store::KeyValue() : found.items.front();
    const std::string log = layout().receipts(job.key);
    store::Txn txn{
        {{.key = layout().owner(shard_of(job.key))},
         {.key = layout().state(job.key), .number = item.mod_revision}},
        {store::Delete{layout().state(job.key)}, store::Delete{log, store::prefix_end(log)}}};
    const Record record = decode_record(item.value).value_or(Record());
    for (const auto& [name, place] : record.reminders) {
      if (layout().slot_of(place)) txn.then.emplace_back(store::Delete{place});
    }
    run(context, std::move(txn), job.to, [this, job](const Done& done, const Ctx& own) {
      if (done.succeeded) return job.to->reply();
      const auto answer = [to = job.to](Admin&, Result<std::string>&& bytes, Ctx&) {
        if (!bytes) return to->fail(bytes.error());
        remote::Decoder in(*bytes);
        to->reply(remote::read_answer<void>(in));
      };
      const Result<void> sent = own.ask(router_, Send{job.key, {}, {purge_kind}, purge_timeout},
                                        purge_timeout + router_grace, answer);
      if (!sent) job.to->fail(sent.error());
    });
  }

  // ---- dead letters

  void remove_dead_letter(store::Txn txn, const To<void>& to, const Ctx& context) {
    run(context, std::move(txn), to, [to](const Done& done, const Ctx&) {
      done.succeeded ? to->reply() : to->fail(no_dead_letter);
    });
  }

  void serve(const DropDeadLetter& request, const To<void>& to, const Ctx& context) {
    const std::string key = layout().dead(request.id);
    remove_dead_letter(
        {{{.key = key, .relation = store::Compare::Relation::greater}}, {store::Delete{key}}}, to,
        context);
  }

  void serve(const RetryDeadLetter& request, const To<void>& to, const Ctx& context) {
    const auto queue_again = [this, to](const Done& done, const Ctx& own) {
      if (done.ranges[0].items.empty()) return to->fail(no_dead_letter);
      const Result<Mail> dead = decode_mail(done.ranges[0].items.front().value);
      if (!dead) return to->fail({Code::failed_precondition, "the dead letter is damaged"});
      remove_dead_letter(
          layout().requeue(done.ranges[0].items.front(), *dead, setup_.options.clock->wall()), to,
          own);
    };
    run(context, {.then = {store::Get{layout().dead(request.id)}}}, to, queue_again);
  }

  // ---- effects

  void serve(const ListEffects& request, const To<ListEffects::Reply>& to, const Ctx& context) {
    const auto job = std::make_shared<Listing<PendingEffect>>(
        Listing<PendingEffect>{layout().inbox(), to, {}, request.limit});
    list_effects(job, job->prefix + request.from, context);
  }

  // A shard's posts and reminders follow its effects, and are skipped.
  void list_effects(const std::shared_ptr<Listing<PendingEffect>>& job, const std::string& from,
                    const Ctx& context) {
    const store::Get get{from, store::prefix_end(job->prefix),
                         static_cast<std::int64_t>(std::min(job->left, large_values_max))};
    run(context, {.then = {get}}, job->to, [this, job](const Done& done, const Ctx& own) {
      std::string next;
      for (const store::KeyValue& item : done.ranges[0].items) {
        const std::optional<Layout::Slot> slot = layout().slot_of(item.key);
        next = item.key + '\0';
        if (slot && !slot->effect)
          next = std::max(next, layout().inbox({slot->shard + 1, {}, true}));
        const Mail mail = decode_mail(item.value).value_or(Mail());
        if (!slot || !is_pending_effect(mail)) continue;
        job->page.items.push_back({mail.to, *mail.effect, mail.signature->name,
                                   mail.failures.value_or(0), mail.attempted_by.has_value(),
                                   mail.failures ? std::optional(slot->due) : std::nullopt,
                                   item.value});
        job->bytes += item.value.size();
        --job->left;
      }
      const bool more = done.ranges[0].more && !next.empty();
      if (more && job->left > 0 && job->bytes < listed_bytes_enough)
        return list_effects(job, next, own);
      if (more) job->page.next = next.substr(job->prefix.size());
      job->to->reply(std::move(job->page));
    });
  }

  // A retry moves an effect to a later key, so the search cannot miss it.
  void serve(const CancelEffect& request, const To<void>& to, const Ctx& context,
             const std::string& from = {}) {
    store::Get page = layout().queue(shard_of(request.entity), MessageKind::effect);
    page.key = std::max(page.key, from);
    page.limit = commit_operations_max;
    run(context, {.then = {page}}, to, [this, request, to](const Done& done, const Ctx& own) {
      const store::Range& found = done.ranges[0];
      for (const store::KeyValue& item : found.items) {
        const Mail mail = decode_mail(item.value).value_or(Mail());
        if (is_pending_effect(mail) && mail.to == request.entity &&
            mail.effect == request.idempotency_key) {
          return cancel(request, item, to, own);
        }
      }
      if (found.more) return serve(request, to, own, found.items.back().key + '\0');
      to->fail({Code::not_found, "the entity has no pending effect with this idempotency key"});
    });
  }

  void cancel(const CancelEffect& request, const store::KeyValue& item, const To<void>& to,
              const Ctx& context) {
    Mail notice = decode_mail(item.value).value();
    notice.signature->name.insert(0, cancelled_prefix);
    store::Txn txn = layout().requeue(item, notice, setup_.options.clock->wall());
    txn.when = {{.key = item.key, .number = item.mod_revision}};  // an attempt may begin meanwhile
    if (!request.notify) txn.then = {store::Delete{item.key}};
    run(context, std::move(txn), to, [this, request, to](const Done& done, const Ctx& own) {
      if (!done.succeeded) return serve(request, to, own);
      // The owner's watch would tell it too, but only after this reply.
      const Send withdraw{
          request.entity, {}, {withdraw_kind, request.idempotency_key}, withdraw_timeout};
      const auto answer = [to](Admin&, Result<std::string>&&, Ctx&) { to->reply(); };
      if (!own.ask(router_, withdraw, withdraw_timeout + router_grace, answer)) to->reply();
    });
  }

  // ---- metrics

  void serve(GetMetrics, const To<Metrics>& to, const Ctx& context) {
    const auto then = [to](Admin& self, Result<HostMetrics>&& host, Ctx& own) {
      if (!host) return to->fail(host.error());
      self.count({.type = self.layout().name(), .host = *host}, 0, to, own);
    };
    if (!host_) return count({layout().name()}, 0, to, context);
    const Result<void> sent = context.ask(host_, GetHostMetrics{}, store_timeout, then);
    if (!sent) to->fail(sent.error());
  }

  // Adds the mail of the shards from `first` on.
  void count(Metrics metrics, std::size_t first, const To<Metrics>& to, const Ctx& context) {
    constexpr std::size_t shards_at_once = 32;
    store::Txn txn;
    std::vector<std::uint64_t Metrics::*> sums;
    const auto add = [&](std::uint64_t Metrics::*sum, store::Get range) {
      sums.push_back(sum);
      range.count_only = true;
      txn.then.emplace_back(std::move(range));
    };
    if (first == 0) add(&Metrics::dead_letters, all_below(layout().dead({})));
    for (std::size_t shard = first; shard < first + shards_at_once; ++shard) {
      const std::string now = layout().inbox({shard, setup_.options.clock->wall() + Duration(1)});
      add(&Metrics::backlog, {layout().inbox({shard}), now});
      add(&Metrics::reminders, {now, layout().queue(shard, MessageKind::reminder).end});
      add(&Metrics::effects, layout().queue(shard, MessageKind::effect));
    }
    run(context, std::move(txn), to, [=, this](const Done& done, const Ctx& own) mutable {
      for (std::size_t i = 0; i < sums.size(); ++i) {
        metrics.*sums[i] += static_cast<std::uint64_t>(done.ranges[i].count.value_or(0));
      }
      const std::size_t next = first + shards_at_once;
      next < shard_count ? count(metrics, next, to, own) : to->reply(metrics);
    });
  }

  Setup setup_;
  actor::Recipient<Send> router_;
  HostRef host_;
};

}  // namespace

Result<AdminRef> spawn_admin(actor::System& system, const Setup& setup,
                             actor::Recipient<Send> router, HostRef host) {
  return system.spawn<Admin>({.mailbox_capacity = durable_mailbox_capacity}, setup, router, host);
}

}  // namespace aspen::durable
