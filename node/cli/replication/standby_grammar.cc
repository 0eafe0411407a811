// aspenctl standby: follow a primary, switch over, and fail over.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "node/backup/cluster_calls.h"
#include "node/base/timestamp.h"
#include "node/cli/backup/backup_reports.h"
#include "node/cli/core/interruption.h"
#include "node/cli/grammar.h"
#include "node/kv/replication.h"
#include "node/port/sleep.h"
#include "node/replication/standby/follower.h"
#include "node/replication/standby/promotion.h"

namespace aspen::cli {
namespace {

struct StandbyArguments {
  std::string source;
  std::int64_t replace_revision = 0;
  std::string token;
  bool force = false;
  double wait_seconds = 10;
};

bool names_location(const std::string& source) {
  std::error_code unreadable;
  return source.starts_with("s3://") || source.starts_with('/') || source.starts_with('.') ||
         std::filesystem::is_directory(source, unreadable);
}

Report role_report(const v1::StandbyStatus& status) {
  const backup::RoleHistory history = backup::history_of(status);
  Report report;
  report.facts = {{"role", std::string(name_of(history.role))},
                  {"cluster_id", to_hex(status.header().cluster_id())},
                  {"revision", std::int64_t{status.header().revision()}},
                  {"timeline", std::int64_t{status.timelines_size()}}};
  if (!status.source().empty()) report.facts.emplace_back("source", status.source());
  if (is_standby(history.role)) {
    report.facts.insert(report.facts.end(),
                        {{"primary_id", to_hex(history.timelines.back().cluster.value)},
                         {"lag_revisions", std::int64_t{status.lag_revisions()}},
                         {"lag_seconds", static_cast<std::int64_t>(status.lag_seconds())},
                         {"lag_ms", static_cast<std::int64_t>(status.lag_seconds() * 1000)},
                         {"synced_at", time_text(status.synced_unix_ms() / 1000)}});
  }
  if (history.role == ClusterRole::demoted)
    report.facts.emplace_back("lag_seconds", static_cast<std::int64_t>(status.lag_seconds()));
  if (!status.demotion_token().empty())
    report.facts.emplace_back("demotion_token", status.demotion_token());
  return report;
}

Report failover_report(const replication::Failover& done) {
  const v1::StandbyStatus& before = done.before;
  Report report = role_report(done.after);
  if (before.role() == v1::CLUSTER_ROLE_PRIMARY) {
    report.note = "This cluster is a primary already. Nothing was changed.";
    return report;
  }
  report.note = ahead_of_clock_note(done.after.header().revision());
  const std::int64_t kept = done.after.timelines().rbegin()->after_revision();
  report.facts.emplace_back("last_replicated_revision", kept);
  if (before.role() == v1::CLUSTER_ROLE_DEMOTED) {
    if (before.lag_seconds() > 0)
      report.facts.emplace_back("lost_seconds_max",
                                static_cast<std::int64_t>(std::ceil(before.lag_seconds())));
    report.facts.emplace_back("warning",
                              "if a standby was promoted since the demotion, its writes are lost "
                              "to this cluster, and both take writes");
    return report;
  }
  const std::int64_t lost =
      std::max<std::int64_t>(before.header().revision() + before.lag_revisions() - kept, 0);
  const auto seconds = static_cast<std::int64_t>(std::ceil(before.lag_seconds()));
  report.facts.insert(
      report.facts.end(),
      {{"lost_revisions_min", lost},
       {"lost_seconds_max", seconds},
       {"warning", "writes after revision " + std::to_string(kept) + " may be lost: at least " +
                       std::to_string(lost) + " revisions, and at most those of the last " +
                       std::to_string(seconds) + " s, since " +
                       time_text(before.synced_unix_ms() / 1000) +
                       ". If the old primary returns, demote it before clients reach it"}});
  return report;
}

// Both clusters come to have the same users, so one login serves both.
void share_login(const client::Credentials& from, client::Credentials& to) {
  if (!to.user.empty() || !to.token_file.empty() || !to.cert.empty()) return;
  to.user = from.user;
  to.password = from.password;
}

// A call to a silent bucket cannot be interrupted, and the follower has nothing to save.
std::jthread exit_soon_after(const std::stop_token& stop) {
  return std::jthread([stop](const std::stop_token& done) {
    while (!stop.stop_requested() && sleep_unless_stopped(done, std::chrono::milliseconds(500))) {
    }
    if (sleep_unless_stopped(done, std::chrono::seconds(5))) std::_Exit(0);
  });
}

client::Outcome<Report> run_follow(const Parsed& parsed, const StandbyArguments& arguments) {
  const Interruption interruption(-1);  // before the clients start their threads
  const std::jthread watchdog = exit_soon_after(interruption.token());
  client::Options own = parsed.options;
  client::Options other = parsed.other_options;
  share_login(own.credentials, other.credentials);
  share_login(other.credentials, own.credentials);
  const auto standby = client::Client::create(own);
  if (!standby) return tl::unexpected(standby.error());
  const auto source =
      other.endpoints.empty()
          ? replication::open_location_source(arguments.source, parsed.meter, interruption.token())
          : replication::open_cluster_source(other, interruption.token());
  if (!source) return tl::unexpected(source.error());
  return replication::follow_source(**standby, **source,
                                    {arguments.source, arguments.replace_revision,
                                     interruption.token(), parsed.progress, parsed.meter})
      .map([&parsed](replication::FollowEnd end) {
        if (end == replication::FollowEnd::promoted) parsed.progress("the standby was promoted");
        return Report{};
      });
}

void add_standby_follow(CLI::App& standby, Parsed& parsed,
                        const std::shared_ptr<StandbyArguments>& arguments) {
  auto* follow = standby.add_subcommand(
      "follow",
      "make this empty or demoted cluster a standby, and replicate to it until it is promoted");
  add_other_cluster(*follow, parsed, "from", "the source");
  follow->get_option("--from")->type_name("SOURCE")->description(
      "the primary's client endpoints, comma-separated, or its backup location: a folder, or "
      "s3://BUCKET/PATH");
  follow
      ->add_option("--replace-revision", arguments->replace_revision,
                   "if this cluster is at exactly this revision, discard what the source lacks")
      ->check(CLI::PositiveNumber);
  follow->callback([&parsed, arguments] {
    arguments->source = parsed.other.endpoints;
    std::ranges::replace(arguments->source, '\n', ',');  // of a repeated flag
    if (arguments->source.empty()) parsed.read_input = [] { return "--from must not be empty"; };
    if (names_location(arguments->source)) parsed.other.endpoints.clear();
    parsed.other_flag = "--from";
    parsed.command = [&parsed, arguments] { return run_follow(parsed, *arguments); };
  });
}

void add_standby_promote(CLI::App& standby, Parsed& parsed,
                         const std::shared_ptr<StandbyArguments>& arguments) {
  auto* promote = standby.add_subcommand("promote", "make this standby the primary");
  auto* token =
      promote->add_option("--token", arguments->token,
                          "switchover: the demotion token of the old primary; nothing is lost");
  auto* force =
      promote->add_flag("--force", arguments->force,
                        "failover: do not wait for the old primary; its last writes may be lost");
  token->excludes(force);
  add_duration(*promote,
               {"--wait", "give up if the standby gets no closer to the token for this long"},
               arguments->wait_seconds, {0.0, 86'400.0})
      ->needs(token);
  promote
      ->add_option(
          "--bump-revision", parsed.revision_bump,
          "add this amount to the revision; default: above all earlier revisions, by the clock")
      ->check(CLI::Range(std::int64_t{1}, kv::failover_bump_max))
      ->needs(force);
  promote->callback([&parsed, arguments] {
    if (arguments->token.empty() && !arguments->force) {
      parsed.read_input = [] {
        return "standby promote needs --token TOKEN for a switchover, or --force for a failover";
      };
    }
    parsed.command = with_client(parsed, [&parsed, arguments](client::Client& client) {
      if (arguments->force)
        return replication::fail_over(client, parsed.revision_bump.value_or(0))
            .map(failover_report);
      return replication::promote(client, arguments->token, duration_of(arguments->wait_seconds))
          .map(role_report);
    });
  });
}

}  // namespace

void add_standby_commands(CLI::App& app, Parsed& parsed) {
  auto* standby =
      app.add_subcommand("standby", "replicate to a second site, switch over and fail over");
  standby->require_subcommand(1);
  const auto arguments = std::make_shared<StandbyArguments>();
  add_standby_follow(*standby, parsed, arguments);
  auto* show = standby->add_subcommand("status",
                                       "show this cluster's role, and a standby's replication lag");
  set_client_command(*show, parsed, [](client::Client& client) {
    return replication::standby_status(client).map(role_report);
  });
  auto* demote = standby->add_subcommand(
      "demote", "make this primary read-only, and print its demotion token");
  set_client_command(*demote, parsed, [&parsed](client::Client& client) {
    return replication::demote(client).map([&parsed](const v1::StandbyStatus& status) {
      if (parsed.flags.output() == Format::json) return role_report(status);
      return Report{.verbatim = status.demotion_token() + "\n"};
    });
  });
  add_standby_promote(*standby, parsed, arguments);
}

}  // namespace aspen::cli
