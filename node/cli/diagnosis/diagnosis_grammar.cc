#include <algorithm>
#include <cerrno>
#include <fstream>
#include <memory>
#include <ostream>
#include <system_error>

#include "node/base/bytes.h"
#include "node/cli/core/control_socket.h"
#include "node/cli/diagnosis/key_usage.h"
#include "node/cli/diagnosis/survey.h"
#include "node/cli/diagnosis/survey_reports.h"
#include "node/cli/diagnosis/top.h"
#include "node/cli/grammar.h"
#include "node/cli/kubectl/kubectl_plugin.h"
#include "node/diagnosis/html_report.h"
#include "node/diagnosis/redaction.h"
#include "node/observability/key_usage.h"
#include "node/platform/posix/entropy.h"

namespace aspen::cli {
namespace {

using ClusterVerb = std::function<client::Outcome<Report>(const ClusterAccess&)>;

// With --data-dir the command starts at the control socket, which needs no login.
CLI::App* add_cluster_verb(CLI::App& app, Parsed& parsed,
                           const std::pair<const char*, const char*>& text, ClusterVerb verb) {
  CLI::App* command = app.add_subcommand(text.first, text.second);
  auto* local = command->add_option(
      "--data-dir", parsed.data_directory,
      "use the control socket in this data directory of a running node; it needs no login");
  command->callback([&parsed, local, verb = std::move(verb)] {
    if (*local) parsed.asks = Asks::local_member;
    parsed.command = [&parsed, local, verb]() -> client::Outcome<Report> {
      if (!*local) return verb({parsed.options, parsed.member_credentials});
      return control_endpoint(parsed.data_directory).and_then([&](const std::string& endpoint) {
        return verb({{{endpoint}, {}, duration_of(parsed.flags.timeout_seconds)},
                     parsed.member_credentials.value_or(parsed.options.credentials)});
      });
    };
  });
  return command;
}

void add_usage_command(CLI::App& app, Parsed& parsed) {
  struct Arguments {
    std::string prefix;
    std::string separator = "/";
    std::string file;
    std::uint32_t depth = 2;
    std::uint32_t limit = 30;
    std::uint32_t largest = 10;
  };
  const auto given = std::make_shared<Arguments>();
  const auto verb = [&parsed, given](const ClusterAccess& access) -> client::Outcome<Report> {
    v1::KeyUsageRequest request;
    request.set_prefix(given->prefix);
    request.set_separator(given->separator);
    request.set_depth(given->depth);
    request.set_prefix_limit(given->limit);
    request.set_key_limit(given->largest);
    if (!given->file.empty()) {
      const CleanupOnSignal cleanup;
      return count_file(given->file, request, parsed.meter, cleanup.token()).map(usage_report);
    }
    return count_cluster(access, request, parsed.meter).map(usage_report);
  };
  auto* usage = add_cluster_verb(
      app, parsed, {"usage", "show keys, live bytes and history by prefix, like du"}, verb);
  usage->add_option("prefix", given->prefix, "count only the keys with this prefix");
  usage->add_option("--depth", given->depth, "levels of prefixes to show")
      ->check(CLI::Range(0U, observability::usage_depth_max))
      ->capture_default_str();
  usage->add_option("--limit", given->limit, "show this many of the largest prefixes")
      ->check(CLI::Range(0U, observability::usage_limit_max))
      ->capture_default_str();
  usage->add_option("--largest", given->largest, "show this many of the largest keys")
      ->check(CLI::Range(0U, observability::usage_limit_max))
      ->capture_default_str();
  usage->add_option("--separator", given->separator, "what ends a level of a key")
      ->capture_default_str();
  usage
      ->add_option("--file", given->file,
                   "count a snapshot or backup instead: a file, or s3://BUCKET/NAME")
      ->excludes("--data-dir")
      ->check([](const std::string& file) {
        return file.empty() ? "expected a file, or s3://BUCKET/NAME" : "";
      })
      ->each([&parsed](const std::string&) { parsed.asks = Asks::this_machine; });
}

struct ViewArguments {
  double window_seconds = 0;
  int limit = 0;
  bool once = false;
  const CLI::Option* limit_option = nullptr;

  [[nodiscard]] TrafficView view() const { return {duration_of(window_seconds), limit}; }
};

void add_view_flags(CLI::App& command, ViewArguments& given) {
  add_duration(command, {"--window", "how far to look back, in seconds or with a unit (1h)"},
               given.window_seconds, {1, 86400});
  given.limit_option = command.add_option("--limit", given.limit, "rows of each list")
                           ->check(CLI::Range(1, 1000))
                           ->capture_default_str();
}

void add_top_command(CLI::App& app, Parsed& parsed) {
  const auto given = std::make_shared<ViewArguments>(ViewArguments{60, 10});
  const auto verb = [&parsed, given](const ClusterAccess& access) {
    TopArguments arguments{given->view(), duration_of(parsed.top.seconds)};
    arguments.limits_clients =
        given->limit_option->count() > 0 || parsed.flags.output() == Format::table;
    if (given->once || !parsed.output_is_terminal || parsed.flags.output() != Format::table)
      return top(access, arguments);
    const Interruption interruption(parsed.output);  // before the client starts its threads
    arguments.stop = interruption.token();
    arguments.redraw = [&parsed](const Report& report) {
      constexpr const char* clear_screen = "\x1b[H\x1b[2J";
      return static_cast<bool>(*parsed.out << clear_screen << render(report, Format::table)
                                           << std::flush);
    };
    return top(access, arguments);
  };
  auto* command = add_cluster_verb(
      app, parsed,
      {"top", "show the busiest clients, prefixes and keys, lagging watches and role quotas"},
      verb);
  add_duration(*command, {"--interval", "sampling interval, in seconds or with a unit (500ms)"},
               parsed.top.seconds, {0.01, 600});
  add_view_flags(*command, *given);
  command->add_flag("--once", given->once, "print one sample, also on a terminal");
}

void add_slow_command(CLI::App& app, Parsed& parsed) {
  const auto given = std::make_shared<ViewArguments>(ViewArguments{3600, 20});
  const auto verb = [&parsed, given](const ClusterAccess& access) {
    return slow_requests(access, given->view(), parsed.flags.output());
  };
  add_view_flags(
      *add_cluster_verb(app, parsed,
                        {"slow", "list the slowest recent requests, with the time of each stage"},
                        verb),
      *given);
}

struct SurveyArguments {
  std::string backups;
  double backup_age_seconds = 25 * 3600;
  double interval_seconds = 3;
  double window_seconds = 300;
  bool skips_usage = false;
  bool redacts = false;
  std::string report;
};

void add_backup_flags(CLI::App& command, SurveyArguments& given) {
  auto* location = command.add_option("--backups", given.backups,
                                      "also check the backups in this folder, or s3://BUCKET/PATH");
  add_duration(command, {"--backup-max-age", "age at which those backups are stale (25h)"},
               given.backup_age_seconds, {1, 3e8})
      ->needs(location);
}

client::Outcome<diagnosis::Survey> survey_with_backups(const Parsed& parsed,
                                                       const ClusterAccess& access,
                                                       const SurveyArguments& given,
                                                       const SurveyOptions& options) {
  auto survey = take_survey(access, options);
  if (!survey) return survey;
  survey->backups = parsed.backups;
  if (!given.backups.empty())
    survey->backups = survey_backups(given.backups, *survey, duration_of(given.backup_age_seconds));
  return survey;
}

client::Outcome<Report> run_diagnose(Parsed& parsed, const ClusterAccess& access,
                                     const SurveyArguments& given) {
  auto survey = survey_with_backups(parsed, access, given,
                                    {duration_of(given.interval_seconds), !given.skips_usage,
                                     parsed.meter, duration_of(given.window_seconds)});
  if (!survey) return tl::unexpected(survey.error());
  if (given.redacts) {
    platform::posix::PosixEntropy entropy;
    diagnosis::redact(*survey, Writer().u64(entropy.u64()).u64(entropy.u64()).view());
  }
  diagnosis::Findings findings = diagnosis::diagnose(*survey);
  if (parsed.backups) advise_for_kubernetes(findings);  // only the kubectl plugin sets them
  // A script must not take a cluster for healthy that nobody could look into.
  if (findings.empty() && !survey->inspected() && !survey->gaps.empty()) {
    return client::refused("no member could be inspected: " + survey->gaps.front().why);
  }
  parsed.exit_status = exit_status_of(findings);
  if (!given.report.empty()) {
    std::ofstream file(given.report, std::ios::binary);
    if (file && file << diagnosis::html_report(*survey, findings) << std::flush) {
      parsed.progress("wrote " + given.report);
    } else {
      const std::string why = std::generic_category().message(errno);
      *parsed.err << "aspenctl: --report " << given.report << ": cannot write the file: " << why
                  << "\n";
      parsed.exit_status = std::max(parsed.exit_status, 1);
    }
  }
  return findings_report(*survey, findings, parsed.flags.output());
}

void add_survey_commands(CLI::App& app, Parsed& parsed) {
  const auto given = std::make_shared<SurveyArguments>();
  auto* status = add_cluster_verb(
      app, parsed, {"status", "show members, lag, size, authentication, certificates and backups"},
      [&parsed, given](const ClusterAccess& access) {
        return survey_with_backups(parsed, access, *given, {}).map(status_report);
      });
  add_backup_flags(*status, *given);
  auto* diagnose = add_cluster_verb(
      app, parsed, {"diagnose", "check a cluster, and say what is wrong and what to do"},
      [&parsed, given](const ClusterAccess& access) {
        return run_diagnose(parsed, access, *given);
      });
  diagnose->add_option("--report", given->report,
                       "also write a self-contained HTML report to this file");
  diagnose->add_flag("--redact", given->redacts, "replace keys and names by hashes");
  diagnose->add_flag("--skip-usage", given->skips_usage, "do not count the key space");
  add_duration(*diagnose, {"--interval", "how long to sample disks, links and CPU"},
               given->interval_seconds, {0.01, 600});
  add_duration(*diagnose, {"--window", "how far to look back for failures, elections and restarts"},
               given->window_seconds, {1, 3600});
  add_backup_flags(*diagnose, *given);
}

}  // namespace

void add_diagnosis_commands(CLI::App& app, Parsed& parsed) {
  add_survey_commands(app, parsed);
  add_usage_command(app, parsed);
  add_top_command(app, parsed);
  add_slow_command(app, parsed);
}

}  // namespace aspen::cli
