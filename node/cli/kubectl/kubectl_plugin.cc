#include "node/cli/kubectl/kubectl_plugin.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "node/base/base64.h"
#include "node/base/text.h"
#include "node/cli/completion.h"
#include "node/cli/core/program.h"
#include "node/observability/keys.h"
#include "node/platform/json/json_text.h"
#include "node/platform/posix/clock.h"

namespace aspen::cli {

const char* const plugin_help = R"(Inspect and manage the Aspen clusters on Kubernetes
Usage: kubectl aspen COMMAND CLUSTER [ARGUMENTS] [-n NAMESPACE]

  status CLUSTER           role, members, lag, size, certificates and backups
  diagnose CLUSTER         what is wrong, and what to do
  usage CLUSTER [PREFIX]   keys, live bytes and history by prefix
  top CLUSTER              busiest clients and keys, and lagging watches
  slow CLUSTER             the slowest recent requests

The other commands of aspenctl that reach a cluster work the same way:
  kubectl aspen get demo /config/color

  -n, --namespace, --context, --kubeconfig    as for kubectl
  -o, --output table|json                     output format

`kubectl aspen COMMAND --help` shows a command's options.
)";

namespace {

using KubeJson = nlohmann::json;

constexpr Duration forward_timeout = std::chrono::seconds(15);
constexpr UnixSeconds backup_grace_seconds = 3600;

// How many words from `word` on are a flag of kubectl with its value.
std::size_t kubectl_flag_words(const std::string& word) {
  for (const std::string flag : {"-n", "--namespace", "--context", "--kubeconfig"}) {
    if (word == flag) return 2;
    if (word.starts_with(flag.size() == 2 ? flag : flag + "=")) return 1;
  }
  return 0;
}

std::vector<std::string> with_flags(const KubeTarget& target, std::vector<std::string> words) {
  words.insert(words.begin(), target.flags.begin(), target.flags.end());
  return words;
}

std::optional<KubeJson> kube_get(const KubeTarget& target, std::vector<std::string> what) {
  what.insert(what.begin(), {"get", "--output=json"});
  const auto text =
      KubectlProcess(with_flags(target, std::move(what)), KubectlProcess::Errors::shown).output();
  KubeJson object = platform::parse_json(text.value_or(""));
  return object.is_object() ? std::optional(std::move(object)) : std::nullopt;
}

// Empty if there is no such string.
std::string text_at(const KubeJson& object, const char* pointer) {
  const KubeJson::json_pointer at(pointer);
  return object.contains(at) && object[at].is_string() ? object[at].get<std::string>() : "";
}

diagnosis::BackupSurvey backups_of(const KubeJson& cluster) {
  diagnosis::BackupSurvey backups;
  if (!cluster.contains(KubeJson::json_pointer("/spec/backup"))) return backups;
  const std::string role = text_at(cluster, "/status/standby/role");
  if (role == "Standby" || role == "Copying") return backups;
  const std::string file = text_at(cluster, "/status/backup/file");
  backups.location =
      file.empty() ? "spec.backup" : observability::readable(file.substr(0, file.rfind('/')));
  const auto succeeded = parse_time(text_at(cluster, "/status/backup/succeededAt"));
  const auto scheduled = parse_time(text_at(cluster, "/status/backup/scheduledAt"));
  backups.newest =
      std::max(succeeded, parse_time(text_at(cluster, "/status/backup/restorableUntil")));
  const UnixSeconds now = platform::posix::PosixClock().wall().ns / 1'000'000'000;
  backups.overdue = scheduled > succeeded && now - *scheduled > backup_grace_seconds;
  backups.failure = observability::readable(text_at(cluster, "/status/backup/message"));
  return backups;
}

tl::expected<client::Credentials, std::string> cluster_credentials(const KubeTarget& target,
                                                                   const KubeJson& cluster) {
  client::Credentials credentials;
  if (text_at(cluster, "/spec/tls/mode") == "Disabled") return credentials;
  const std::string name = target.cluster + "-client-tls";
  const auto secret = kube_get(target, {"secret/" + name});
  if (!secret)
    return tl::unexpected(
        "cannot read the cluster's credentials: you need the permission to get the Secret " + name);
  for (const auto& [pointer, into] : {std::pair("/data/ca.crt", &credentials.ca),
                                      {"/data/tls.crt", &credentials.cert},
                                      {"/data/tls.key", &credentials.key}}) {
    *into = decode_base64(text_at(*secret, pointer)).value_or("");
    if (into->empty())
      return tl::unexpected("the Secret " + name + " lacks ca.crt, tls.crt or tls.key");
  }
  return credentials;
}

tl::expected<void, std::string> forward_ports(const KubeTarget& target, KubeTunnel& tunnel) {
  const auto pods = kube_get(
      target, {"pods", "--field-selector=status.phase=Running",
               "--selector=app.kubernetes.io/component=node,aspen.io/cluster=" + target.cluster});
  if (!pods) return tl::unexpected<std::string>("cannot list the cluster's pods");
  for (const KubeJson& pod : pods->value("items", KubeJson::array())) {
    tunnel.forwards.push_back(std::make_unique<KubectlProcess>(
        with_flags(target, {"port-forward", "--address=127.0.0.1",
                            "pod/" + text_at(pod, "/metadata/name"), ":2379"}),
        KubectlProcess::Errors::dropped));
  }
  if (tunnel.forwards.empty()) {
    return tl::unexpected("no pod of the cluster is running: see `kubectl describe aspencluster " +
                          target.cluster + "`");
  }
  for (const auto& forward : tunnel.forwards) {
    // Forwarding from 127.0.0.1:PORT -> 2379
    const std::vector<std::string> words =
        split_list(forward->first_line(forward_timeout).value_or(""), " ");
    if (words.size() > 2 && words[2].starts_with("127.0.0.1:"))
      tunnel.endpoints.push_back(words[2]);
  }
  if (!tunnel.endpoints.empty()) return {};
  return tl::unexpected(
      "cannot forward a port to any pod: you need the permission to create pods/portforward; try "
      "`kubectl port-forward pod/" +
      target.cluster + "-0 :2379`");
}

constexpr const char* follower_advice =
    "Read status.standby.message of the AspenCluster, and the log of its Deployment NAME-standby.";
// By the name of the check.
constexpr std::pair<std::string_view, const char*> operator_advice[] = {
    {"not_initialized",
     "The operator initializes the cluster: `kubectl describe aspen` says what it waits for."},
    {"no_leader",
     "Run `kubectl describe aspen`, and bring back the pods that it names. If half of the voters "
     "have lost their volumes, recover from quorum loss with spec.recovery."},
    {"member_down",
     "Run `kubectl describe pod` and `kubectl logs` for it. The operator replaces a member whose "
     "volume is lost; for unreachable Nodes, set spec.replaceAfter."},
    {"certificate_expiry",
     "The operator renews certificates: `kubectl describe aspen` says why it has not."},
    {"stale_backup",
     "Do what the last error says, if any, and read `kubectl get aspenbackups -o wide`."},
    {"base_copy", follower_advice},
    {"standby_lag", follower_advice},
    {"demoted",
     "Set spec.standby.promote on its standby, and spec.standby.source on this cluster."},
    {"open_port",
     "Set spec.networkPolicy, or move the data to a cluster with spec.tls.mode Managed."}};
constexpr std::pair<const char*, const char*> fields_of_flags[] = {
    {"--auto-compaction (on Kubernetes, spec.settings.autoCompaction)",
     "spec.settings.autoCompaction"},
    {"--election-timeout", "spec.settings.electionTimeout"},
    {"--memory-limit", "spec.resources.limits.memory"},
    {"--quota-bytes", "spec.settings.quotaBytes"},
    {"enlarge the disk", "raise spec.storage.size"},
    {"`aspenctl role limit`", "the limits of spec.auth.allow"},
    {"this command on that member's machine with --data-dir",
     "`kubectl exec POD -- aspenctl diagnose`"},
    {"this command on each member's machine with --data-dir",
     "`kubectl exec POD -- aspenctl diagnose`"},
    {"`aspenctl ", "`kubectl exec POD -- aspenctl "}};

}  // namespace

void advise_for_kubernetes(diagnosis::Findings& findings) {
  for (diagnosis::Finding& finding : findings) {
    for (const auto& [flag, field] : fields_of_flags) replace_all(finding.advice, flag, field);
    for (const auto& [check, advice] : operator_advice) {
      if (check == finding.check) finding.advice = advice;
    }
  }
}

KubeTarget take_kube_target(const CLI::App& app, std::vector<std::string>& arguments) {
  KubeTarget target;
  std::vector<std::string> rest;
  const CLI::App* command = &app;
  auto word = arguments.begin();
  const auto take = [&](std::size_t count, std::vector<std::string>& into) {
    for (; count > 0 && word != arguments.end(); --count) into.push_back(*word++);
  };
  while (word != arguments.end() && *word != "--") {
    if (const std::size_t count = kubectl_flag_words(*word)) {
      take(count, target.flags);
    } else if (word->starts_with('-')) {
      take(flag_with_value(command, *word) != nullptr ? 2 : 1, rest);
    } else if (command->get_subcommands({}).empty() && target.cluster.empty()) {
      target.cluster = *word++;
    } else {
      const auto named = command->get_subcommands(
          [&word](const CLI::App* each) { return each->check_name(*word); });
      if (!named.empty()) command = named.front();
      take(1, rest);
    }
  }
  take(arguments.size(), rest);
  arguments = std::move(rest);
  return target;
}

tl::expected<KubeTunnel, std::string> open_tunnel(const KubeTarget& target) {
  if (Program::find("kubectl") != 0) return tl::unexpected<std::string>("kubectl is not in PATH");
  const auto cluster = kube_get(target, {"aspenclusters.aspen.io/" + target.cluster});
  if (!cluster) {
    return tl::unexpected(
        "cannot read the AspenCluster " + target.cluster +
        ": `kubectl get aspenclusters -A` lists the clusters, and -n selects a namespace");
  }
  auto credentials = cluster_credentials(target, *cluster);
  if (!credentials) return tl::unexpected(credentials.error());
  KubeTunnel tunnel{{}, std::move(*credentials), backups_of(*cluster), {}};
  return forward_ports(target, tunnel).map([&tunnel] { return std::move(tunnel); });
}

}  // namespace aspen::cli
