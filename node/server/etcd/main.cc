// aspen-etcd: an Aspen node that is configured and started like etcd.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string>
#include <system_error>
#include <vector>

#include "node/net/tls/self_signed.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/platform/posix/stop_signals.h"
#include "node/server/etcd/adoption.h"
#include "node/server/etcd/generations.h"
#include "node/server/lifecycle.h"

namespace aspen::etcd {
namespace {

int usage_error(const std::string& text) {
  std::fputs(("aspen-etcd: " + text + "\n").c_str(), stderr);
  return exit_usage;
}

// The log goes to stderr, so the output takes its place.
bool redirect_log(const std::string& output) {
  if (output.empty()) return true;
  const int file = output == "stdout"
                       ? STDOUT_FILENO
                       : ::open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  return file >= 0 && ::dup2(file, STDERR_FILENO) >= 0;
}

std::unique_ptr<StartFailure> create_self_signed(FileSystem& files, const EtcdSettings& settings) {
  for (const SelfSigned& pair : settings.self_signed) {
    const Result<void> made =
        files.create_directory(pair.cert_file.substr(0, pair.cert_file.rfind('/'))).and_then([&] {
          return net::tls::ensure_self_signed(pair.cert_file, pair.key_file, pair.hosts,
                                              settings.self_signed_years);
        });
    if (!made) return failure(pair.cert_file, made.error());
  }
  return nullptr;
}

int run(const EtcdSettings& settings, LogSink& log, const sigset_t& signals) {
  const auto report = [&log](const StartFailure& failed) {
    log.error("node", failed.text);
    return failed.exit_status;
  };
  platform::posix::PosixFileSystem files;
  platform::posix::PosixEntropy entropy;
  Generations generations(files, log, settings.node.data_dir);
  if (const auto failed = generations.open()) return report(*failed);
  Adoption adoption({files, entropy, log}, settings, generations.directory());
  std::unique_ptr<StartFailure> failed = create_self_signed(files, settings);
  if (!failed) failed = adoption.prepare();
  Ending ending;
  while (!failed) {
    ending = run_node(adoption.config(), log, signals, WhenRemoved::exit);
    if (!ending.chosen_to_convert) break;
    failed = adoption.convert();
  }
  generations.close();
  return failed ? report(*failed) : ending.exit_status;
}

}  // namespace
}  // namespace aspen::etcd

int main(int argc, char** argv) {
  namespace etcd = aspen::etcd;
  const sigset_t signals = aspen::platform::posix::block_stop_signals();
  const std::vector<std::string> environment = aspen::environment_variables();
  const auto flags = etcd::read_flags({argv + 1, argv + argc}, environment);
  if (!flags) return etcd::usage_error(flags.error());
  if (!flags->answer.empty()) {
    std::fputs(flags->answer.c_str(), stdout);
    return aspen::exit_clean;
  }
  const auto settings = etcd::settings_of(*flags, environment);
  if (!settings) return etcd::usage_error(settings.error());
  if (!etcd::redirect_log(settings->log_output)) {
    const std::string why = std::generic_category().message(errno);
    return etcd::usage_error("--log-outputs '" + settings->log_output + "': " + why);
  }
  const std::unique_ptr<aspen::LogSink> log = aspen::log_sink_of(settings->node);
  for (const std::string& note : settings->notes) log->warn("config", note);
  return etcd::run(*settings, *log, signals);
}
