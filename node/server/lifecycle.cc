#include "node/server/lifecycle.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <string_view>

#include "node/net/tcp/file.h"
#include "node/platform/log/log_sink.h"
#include "node/server/assembly.h"
#include "node/version.h"

namespace aspen {

namespace {

constexpr timespec starting_poll{0, 10'000'000};
constexpr timespec running_poll{0, 500'000'000};

// The protocol of sd_notify(3).
void notify_systemd(std::string_view state) {
  constexpr std::string_view prefix = "NOTIFY_SOCKET=";
  for (const std::string& variable : environment_variables()) {
    if (!variable.starts_with(prefix)) continue;
    const std::string path = variable.substr(prefix.size());
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.empty() || path.size() > sizeof(address.sun_path)) return;
    std::ranges::copy(path, static_cast<char*>(address.sun_path));
    if (path.front() == '@') address.sun_path[0] = 0;  // the abstract namespace
    const net::tcp::File socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const auto size_bytes = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
    static_cast<void>(::sendto(socket.get(), state.data(), state.size(), MSG_DONTWAIT,
                               reinterpret_cast<const sockaddr*>(&address), size_bytes));
  }
}

Ending watch_node(Assembly& assembly, LogSink& log, const sigset_t& stop_signals,
                  const SwitchHooks* hooks) {
  for (bool announced = false;;) {
    const int signal_number =
        ::sigtimedwait(&stop_signals, nullptr, announced ? &running_poll : &starting_poll);
    if (hooks != nullptr) hooks->exit_if_replaced();
    assembly.exit_if_files_are_gone();
    if (signal_number > 0) {
      log.info("node", "stopping", {{"signal", std::to_string(signal_number)}});
      notify_systemd("STOPPING=1");
      return {};
    }
    if (assembly.chosen_to_convert()) return {exit_clean, true};
    if (assembly.ready()) assembly.maintain();
    if (!announced && assembly.ready()) {
      announced = true;
      log.info("node", "ready to serve client requests");
      notify_systemd("READY=1");
    }
    if (hooks != nullptr && !assembly.ready() && assembly.removed()) {
      log.warn("node", "the member has been permanently removed from the cluster");
      return {};
    }
  }
}

}  // namespace

std::vector<std::string> environment_variables() {
  std::vector<std::string> variables;
  for (char** each = environ; *each != nullptr; ++each) variables.emplace_back(*each);
  return variables;
}

std::unique_ptr<LogSink> log_sink_of(const config::NodeConfig& config) {
  const bool json = config.log_format == config::LogFormat::json;
  return platform::make_log_sink({json ? platform::LineFormat::json : platform::LineFormat::text,
                                  platform::level_of(config.log_level), config.name});
}

Ending run_node(const config::NodeConfig& config, LogSink& log, const sigset_t& stop_signals,
                SwitchHooks* hooks) {
  Assembly assembly(config, log, hooks);
  if (const auto failure = assembly.start()) {
    log.error("node", failure->text);
    assembly.stop();
    return {failure->exit_status};
  }
  log.info("node", "running", {{"version", std::string(version)}, {"data_dir", config.data_dir}});
  const Ending ending = watch_node(assembly, log, stop_signals, hooks);
  assembly.stop();
  if (!ending.chosen_to_convert) log.info("node", "stopped");
  return ending;
}

std::unique_ptr<StartFailure> check_node(const config::NodeConfig& config, LogSink& log) {
  return Assembly(config, log).check();
}

}  // namespace aspen
