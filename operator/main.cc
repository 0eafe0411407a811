// aspen-operator: looks after the AspenCluster resources of a Kubernetes cluster.
#include <malloc.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "node/platform/log/log_sink.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/standard_streams.h"
#include "node/platform/posix/stop_signals.h"
#include "node/version.h"
#include "operator/adapter/kube/cpprest_transport.h"
#include "operator/assembly.h"
#include "operator/options.h"
#include "operator/selfcheck.h"

namespace {

constexpr const char* namespace_file = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";

aspen::Surroundings surroundings() {
  aspen::Surroundings found;
  for (char** each = environ; *each != nullptr; ++each) found.environment.emplace_back(*each);
  std::ifstream file(namespace_file);
  if (file) found.namespace_file.assign(std::istreambuf_iterator<char>(file), {});
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) found.host_name = host.data();
  found.random = aspen::platform::posix::PosixEntropy().u64();
  return found;
}

int check_itself(const aspen::OperatorOptions& options, aspen::KubeTransport& transport) {
  const aspen::Selfcheck found =
      aspen::selfcheck(transport, {options.watch_namespaces, options.own_namespace}, {});
  std::fputs(found.text.c_str(), stdout);
  std::fputs(found.passed ? "ok\n" : "not ok\n", stdout);
  return found.passed ? aspen::exit_clean : aspen::exit_missing;
}

int run(const aspen::OperatorOptions& options, aspen::KubeTransport& transport,
        const sigset_t& signals) {
  const bool json = options.log_format == aspen::OperatorLogFormat::json;
  const auto log = aspen::platform::make_log_sink(
      {json ? aspen::platform::LineFormat::json : aspen::platform::LineFormat::text,
       aspen::platform::level_of(options.log_level), options.identity});
  aspen::OperatorAssembly assembly(options, transport, *log);
  if (const auto wrong = assembly.start()) {
    log->error("operator", *wrong);
    return aspen::exit_usage;
  }
  log->info("operator", "running", {{"version", std::string(aspen::version)}});
  int signal_number = 0;
  sigwait(&signals, &signal_number);
  log->info("operator", "stopping", {{"signal", std::to_string(signal_number)}});
  assembly.stop();
  log->info("operator", "stopped");
  return aspen::exit_clean;
}

}  // namespace

ASPEN_OPEN_STANDARD_STREAMS_AT_START;

int main(int argc, char** argv) {
  const sigset_t signals = aspen::platform::posix::block_stop_signals();
  // gRPC's own lines are no JSON, and what failed stands in the reports of nodes.
  ::setenv("GRPC_VERBOSITY", "NONE", 0);
  // Dozens of threads that mostly wait would have a heap each.
  ::mallopt(M_ARENA_MAX, 1);
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const aspen::OperatorCommand command = aspen::parse_operator_command(arguments, surroundings());
  if (!command.options) {
    std::fputs(command.text.c_str(), command.exit_status == aspen::exit_clean ? stdout : stderr);
    if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return command.exit_status;
    std::fputs("aspen-operator: cannot write to standard output\n", stderr);
    return aspen::exit_usage;
  }
  namespace kube = aspen::adapter::kube;
  const std::string& file = command.options->kubeconfig;
  const kube::AccessResult access = file.empty()
                                        ? kube::in_cluster_access(kube::PodEnvironment::current())
                                        : kube::kubeconfig_access(file);
  if (!access) {
    std::fprintf(stderr, "aspen-operator: %s\n", access.error().c_str());
    return aspen::exit_usage;
  }
  if (access->authorities.given()) kube::do_without_system_authorities();
  const auto transport = kube::make_kube_transport(*access);
  if (!transport) {
    std::fprintf(stderr, "aspen-operator: %s: %s\n", access->server.c_str(),
                 transport.error().what);
    return aspen::exit_usage;
  }
  if (command.options->verb == aspen::OperatorVerb::selfcheck) {
    return check_itself(*command.options, **transport);
  }
  return run(*command.options, **transport, signals);
}
