// The operator's command line: flags, then environment (ASPEN_OPERATOR_LOG_LEVEL), then what
// Kubernetes tells a pod, then defaults. Everything is checked before anything is asked or written.
//
// Pure: what the machine says comes in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace aspen {

enum class OperatorVerb : std::uint8_t { run, selfcheck };
enum class OperatorLogFormat : std::uint8_t { text, json };

struct OperatorOptions {
  OperatorVerb verb = OperatorVerb::run;
  std::string kubeconfig;                     // empty: as a pod of the cluster
  std::vector<std::string> watch_namespaces;  // empty: all
  std::string own_namespace;                  // of the lease and of events without an object
  std::string identity;                       // of the lease: unlike every other process's
  std::string listen_http = "[::]:8080";
  std::string node_image;
  std::vector<std::string> node_pull_secrets;
  std::optional<int> pod_user;        // user and group of the nodes' pods; absent: not set
  std::int64_t ca_grace_seconds = 0;  // that clients have at each step of the exchange of a CA
  std::size_t concurrent_backups = 0;
  OperatorLogFormat log_format = OperatorLogFormat::json;
  std::string log_level = "info";
};

// "host:5000/aspen/node:1.2" without and with its tag, which may be missing.
struct ImageName {
  std::string repository;
  std::string tag;
};
[[nodiscard]] ImageName split_image(const std::string& image);

// What this process finds around it.
struct Surroundings {
  std::vector<std::string> environment;  // NAME=value, as environ
  std::string namespace_file;            // its content; empty: not in a cluster
  std::string host_name;
  std::uint64_t random = 0;
};

struct OperatorCommand {
  std::optional<OperatorOptions> options;  // absent: print `text` and end with `exit_status`
  std::string text;                        // help, version, or what is wrong and what is accepted
  int exit_status = 0;
};

// `arguments` are without the program's name.
[[nodiscard]] OperatorCommand parse_operator_command(const std::vector<std::string>& arguments,
                                                     const Surroundings& surroundings);

}  // namespace aspen
