#include "node/cli/diagnosis/survey.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "node/auth/errors.h"
#include "node/backup/backups.h"
#include "node/base/ids.h"
#include "node/observability/keys.h"
#include "node/platform/posix/clock.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::cli {
namespace {

using diagnosis::MemberSurvey;
using diagnosis::Survey;

// Not the caller's rights or limits, nor the role of a standby.
bool is_failure_of_member(const client::Failure& failure) {
  const Code code = failure.code;
  return code != Code::permission_denied && code != Code::unauthenticated &&
         code != Code::invalid_argument && code != Code::failed_precondition &&
         failure.message != auth::errors::rate_exceeded.what;
}

// The write is replicated like any other. It changes nothing, because no version is below 0.
std::string probe(client::Client& member) {
  constexpr const char* key = "aspenctl-diagnose";
  etcdserverpb::RangeRequest read;
  read.set_key(key);
  read.set_count_only(true);
  if (const auto done = member.range(read); !done) {
    return is_failure_of_member(done.error()) ? "a read failed: " + done.error().message : "";
  }
  etcdserverpb::TxnRequest write;
  etcdserverpb::Compare& never = *write.add_compare();
  never.set_key(key);
  never.set_target(etcdserverpb::Compare::VERSION);
  never.set_result(etcdserverpb::Compare::LESS);
  never.set_version(0);
  write.add_success()->mutable_request_put()->set_key(key);
  const auto done = member.txn(write, client::Repeat::if_not_applied);
  return !done && is_failure_of_member(done.error()) ? "a write failed: " + done.error().message
                                                     : "";
}

class Surveyor {
 public:
  Surveyor(std::vector<Answer> answers, const SurveyOptions& options)
      : answers_(std::move(answers)), options_(options) {}

  Survey run() {
    survey_.time = platform::posix::PosixClock().wall().ns / 1'000'000'000;
    survey_.window_seconds = std::chrono::duration<double>(options_.window).count();
    list_members();
    if (options_.interval && survey_.cluster_id != 0) probe_members();
    each_member("the settings and metrics of a member", &Surveyor::scrape);
    if (!survey_.inspected()) ask_whether_auth_is_enabled();
    if (options_.interval && survey_.inspected()) {
      survey_.sampled_seconds = std::chrono::duration<double>(*options_.interval).count();
      static_cast<void>(sleep_unless_stopped({}, *options_.interval));
      each_member("the load of a member", &Surveyor::sample);
      survey_.last_minute = diagnosis::sum_activity(minutes_);
      survey_.last_hour = diagnosis::sum_activity(hours_);
    }
    look_for_silent_members();
    if (options_.counts_keys) count_keys(options_.meter);
    return std::move(survey_);
  }

 private:
  using Step = client::Outcome<void> (Surveyor::*)(const Answer&, MemberSurvey&);

  // Those of the newest configuration of the first cluster that answers.
  void list_members() {
    const v1::StateResponse* newest = nullptr;
    for (const Answer& answer : answers_) {
      if (!answer.state || answer.state->members().empty()) continue;
      if (newest != nullptr && answer.state->cluster_id() != newest->cluster_id()) {
        survey_.gaps.push_back({"an endpoint of another cluster", answer.endpoint});
      } else if (newest == nullptr ||
                 answer.state->config_id().index() > newest->config_id().index()) {
        newest = &*answer.state;
      }
    }
    if (newest == nullptr) {
      for (const Answer& answer : answers_) {
        if (answer.state) add_answered(answer);
      }
      return;
    }
    survey_.cluster_id = newest->cluster_id();
    std::vector<v1::Member> members(newest->members().begin(), newest->members().end());
    std::ranges::sort(members, {}, &v1::Member::name);
    for (const v1::Member& member : members) {
      const auto answer = std::ranges::find_if(answers_, [&](const Answer& each) {
        return each.state && each.state->cluster_id() == survey_.cluster_id &&
               each.state->node_id() == member.node_id();
      });
      answer != answers_.end() ? add_answered(*answer) : add_silent(member);
      std::string label = member.name();
      replace_all(label, "\\", "\\\\");
      replace_all(label, "\"", "\\\"");
      survey_.members.back().learner = member.role() == v1::MEMBER_ROLE_LEARNER &&
                                       member.outgoing_role() != v1::MEMBER_ROLE_VOTER;
      // A new learner does not know its role before it has a snapshot.
      if (answer != answers_.end() && survey_.members.back().learner)
        survey_.members.back().role = "learner";
      survey_.members.back().peer_label = "peer=\"" + label + "\"";
    }
    for (const Answer& answer : answers_) {
      if (answer.named != Named::by_user || (answer.state && !answer.state->members().empty()) ||
          std::ranges::any_of(
              members, [&answer](const auto& each) { return has_address(each, answer.endpoint); }))
        continue;
      const std::string why =
          answer.state ? "its node has no cluster" : answer.state.error().message;
      survey_.gaps.push_back(
          {"an endpoint", observability::readable(answer.endpoint + ": " + why)});
    }
    measure_lag();
  }

  void add_answered(const Answer& answer) {
    const v1::StateResponse& state = *answer.state;
    MemberSurvey member{state.name(), answer.endpoint, state.node_id(), true};
    member.problem = observability::readable(state.reason());
    member.warning = observability::readable(state.warning());
    member.role = role_of(answer);
    member.version = observability::readable(state.version());
    member.has_leader = state.has_leader();
    member.awaits_init = state.awaits_init();
    member.full = state.disk_full();
    if (answer.status) {
      member.db_bytes = static_cast<std::uint64_t>(answer.status->dbsize());
      survey_.revision = std::max(survey_.revision, answer.status->header().revision());
    }
    survey_.cluster_id = std::max(survey_.cluster_id, state.cluster_id());
    survey_.members.push_back(std::move(member));
    sources_.push_back(&answer);
  }

  void add_silent(const v1::Member& listed) {
    MemberSurvey member{listed.name().empty() ? to_hex(listed.node_id()) : listed.name(),
                        listed.peer_address(), listed.node_id()};
    member.problem = "it has never started";
    for (const Answer& answer : answers_) {
      if (!has_address(listed, answer.endpoint)) continue;
      member.endpoint = answer.endpoint;
      member.problem = answer.state ? "the node at its address has no data of this cluster"
                                    : observability::readable(answer.state.error().message);
      const Code code = answer.state ? Code::ok : answer.state.error().code;
      member.seen_alive = code == Code::permission_denied || code == Code::unauthenticated ||
                          (!answer.state && answer.state.error().reason == Reason::login_required);
    }
    survey_.members.push_back(std::move(member));
    sources_.push_back(nullptr);
  }

  // The leader knows how far the others' logs are; each member knows how much of it it has applied.
  void measure_lag() {
    const auto leader = std::ranges::find_if(sources_, [](const Answer* each) {
      return each != nullptr && each->metrics &&
             each->metrics->raft_state() == v1::RAFT_STATE_LEADER;
    });
    if (leader == sources_.end()) return;
    const v1::MetricsResponse& leading = *(*leader)->metrics;
    const auto behind = [](std::uint64_t ahead, std::uint64_t at) {
      return ahead - std::min(ahead, at);
    };
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      MemberSurvey& member = survey_.members[i];
      const auto peer =
          std::ranges::find(leading.peers(), member.node_id, &v1::PeerMetrics::node_id);
      const bool follows = peer != leading.peers().end();
      // It stays set for a while after a member has died; a sample of the metrics tells better.
      if (follows && peer->active() && !options_.interval) member.seen_alive = true;
      member.lag_entries = follows ? behind(leading.commit().index(), peer->match_index()) : 0;
      if (sources_[i] == nullptr || !sources_[i]->metrics) continue;
      *member.lag_entries +=
          behind(sources_[i]->metrics->commit().index(), sources_[i]->metrics->applied().index());
    }
  }

  void probe_members() {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (sources_[i] == nullptr) continue;
      threads.emplace_back([this, i] {
        name_this_thread("probe-member");
        survey_.members[i].failed_probe = observability::readable(probe(*sources_[i]->connection));
      });
    }
  }

  // A member that fails one step is left out of the next.
  void each_member(const char* what, Step step) {
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (sources_[i] == nullptr) continue;
      const client::Outcome<void> done = (this->*step)(*sources_[i], survey_.members[i]);
      if (done) continue;
      add_gap(what, done.error());
      sources_[i] = nullptr;
    }
  }

  void add_gap(const char* what, const client::Failure& failure) {
    const char* hint = failure.code == Code::permission_denied ? ": this needs the role root" : "";
    survey_.gaps.push_back(
        {what, observability::readable(failure.endpoint + ": " + failure.message + hint)});
  }

  client::Outcome<void> scrape(const Answer& answer, MemberSurvey& member) {
    return answer.connection->describe(answer.index, options_.window)
        .map([&](v1::DescribeResponse&& description) {
          member.metrics = diagnosis::parse_metrics(description.metrics());
          member.has_leader = diagnosis::value_of(member.metrics, "aspen_raft_has_leader") > 0 ||
                              (member.has_leader && member.failed_probe.empty());
          member.corrupt = diagnosis::value_of(member.metrics, "aspen_corrupt") > 0;
          survey_.auth_enabled = description.auth_enabled();
          description.clear_metrics();
          member.description = std::move(description);
        });
  }

  client::Outcome<void> sample(const Answer& answer, MemberSurvey& member) {
    const diagnosis::MetricsPage before = member.metrics;
    if (auto scraped = scrape(answer, member); !scraped) return scraped;
    if (!member.metrics.contains("aspen_incidents_total{kind=\"timeout\"}")) {
      survey_.gaps.push_back({"recent incidents", member.name + ": its release records none"});
    }
    member.sampled = diagnosis::increase(before, member.metrics);
    for (const auto& [window, into] :
         {std::pair(std::chrono::minutes(1), &minutes_), {std::chrono::minutes(60), &hours_}}) {
      auto activity = answer.connection->activity(answer.index, window);
      if (!activity) return tl::unexpected(activity.error());
      into->push_back(std::move(*activity));
    }
    return answer.connection->actors(answer.index).map([&member](v1::TreeResponse&& tree) {
      member.actors = std::move(tree);
    });
  }

  // For a user without the role root. A refusal answers the question too.
  void ask_whether_auth_is_enabled() {
    const auto ready = std::ranges::find_if(
        answers_, [](const Answer& each) { return each.state && each.state->has_leader(); });
    if (ready == answers_.end()) return;
    const auto status = ready->connection->auth_status();
    if (status || status.error().code == Code::permission_denied)
      survey_.auth_enabled = !status || status->enabled();
    if (!survey_.auth_enabled) return;
    if (const auto role = ready->connection->standby_status())
      survey_.reported_standby = {static_cast<ClusterRole>(role->role()), role->lag_seconds()};
  }

  // A member may be healthy although this machine cannot reach it.
  void look_for_silent_members() {
    for (MemberSurvey& member : survey_.members) {
      if (member.answered) continue;
      const std::string pongs = "aspen_peer_round_trip_seconds_count{" + member.peer_label + "}";
      member.seen_alive = member.seen_alive ||
                          std::ranges::any_of(survey_.members, [&pongs](const MemberSurvey& other) {
                            return diagnosis::value_of(other.sampled, pongs) > 0;
                          });
      if (member.seen_alive)
        survey_.gaps.push_back({"a running member", member.name + ": " + member.problem});
    }
  }

  // On a follower if there is one: the leader has more to do.
  void count_keys(const backup::Meter& meter) {
    const Answer* chosen = nullptr;
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      const MemberSurvey& member = survey_.members[i];
      if (sources_[i] != nullptr && member.problem.empty() &&
          (chosen == nullptr || member.role != "leader"))
        chosen = sources_[i];
    }
    if (chosen == nullptr)
      return survey_.gaps.push_back(
          {"the key space", "no member that is ready could be inspected"});
    v1::KeyUsageRequest request;
    request.set_depth(4);
    request.set_prefix_limit(500);
    request.set_key_limit(15);
    auto usage = chosen->connection->key_usage(
        chosen->index, request, [&meter](const v1::SpaceUsage& so_far) {
          if (meter) meter({"counting", so_far.keys(), 0, backup::Measure::Unit::keys});
        });
    if (!usage) return add_gap("the key space", usage.error());
    survey_.usage = std::move(*usage);
  }

  const std::vector<Answer> answers_;
  const SurveyOptions& options_;
  Survey survey_;
  std::vector<const Answer*> sources_;  // by member; null: it is not asked
  std::vector<v1::ActivityResponse> minutes_;
  std::vector<v1::ActivityResponse> hours_;
};

}  // namespace

client::Outcome<Survey> take_survey(const ClusterAccess& access, const SurveyOptions& options) {
  client::Outcome<std::vector<Answer>> answers = ask_cluster(access);
  if (answers) return Surveyor(std::move(*answers), options).run();
  const client::Failure& failure = answers.error();
  if (!options.interval || failure.reason != Reason::quorum_loss) return tl::unexpected(failure);
  Survey survey = Surveyor({}, {}).run();
  survey.gaps.push_back({"the members", observability::readable(failure.message)});
  return survey;
}

diagnosis::BackupSurvey survey_backups(const std::string& location, const Survey& of,
                                       Duration age_max) {
  diagnosis::BackupSurvey backups{observability::readable(location)};
  const auto list = backup::list_backups(location);
  if (!list) {
    backups.failure = observability::readable(list.error().message);
    return backups;
  }
  backups.foreign = !list->backups.empty() && list->backups.back().cluster &&
                    list->backups.back().cluster->value != of.cluster_id;
  if (backups.foreign) backups.failure = "the newest backup is of another cluster";
  if (list->window) backups.newest = list->window->until;
  backups.overdue =
      !backups.newest || of.time - *backups.newest > age_max / std::chrono::seconds(1);
  return backups;
}

}  // namespace aspen::cli
