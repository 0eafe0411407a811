// aspenctl as `kubectl aspen`: it finds an AspenCluster's credentials, and forwards a local port to
// each of its pods, all through kubectl. No credential is written to a file.
//
// Thread: the main thread, before any other runs.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/cli/kubectl/kubectl_process.h"
#include "node/client/client.h"
#include "node/diagnosis/findings.h"
#include "node/diagnosis/survey.h"

namespace aspen::cli {

extern const char* const plugin_help;

struct KubeTarget {
  std::string cluster;             // empty: none was named
  std::vector<std::string> flags;  // for kubectl
};
// Removes kubectl's flags and the cluster's name, which follows the command, from the arguments.
[[nodiscard]] KubeTarget take_kube_target(const CLI::App& app, std::vector<std::string>& arguments);

struct KubeTunnel {
  std::vector<std::string> endpoints;  // valid while the tunnel lives
  client::Credentials credentials;
  diagnosis::BackupSurvey backups;  // without a location if none are configured
  std::vector<std::unique_ptr<KubectlProcess>> forwards;
};
// Fails with a text for people.
[[nodiscard]] tl::expected<KubeTunnel, std::string> open_tunnel(const KubeTarget& target);

// Replaces advice about flags and commands that the operator owns by the fields of an AspenCluster.
void advise_for_kubernetes(diagnosis::Findings& findings);

}  // namespace aspen::cli
