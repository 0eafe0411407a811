// Where the Kubernetes API server is, whom to trust there, and who asks.
#pragma once

#include <optional>
#include <string>
#include <tl/expected.hpp>

#include "node/net/tls/client_certificates.h"

namespace aspen::adapter::kube {

enum class ServerTrust { authorities, anyone };

// Content that is given as such, or read from a file whenever it is needed: files are replaced
// while the process runs. Both empty: there is none.
struct Material {
  std::string text;
  std::string file;
  [[nodiscard]] bool given() const noexcept { return !text.empty() || !file.empty(); }
  // Null if a file cannot be read, or is larger than a megabyte.
  [[nodiscard]] std::optional<std::string> read() const;
};

struct ClusterAccess {
  std::string server;  // "https://10.0.0.1:6443", a path may follow; or http:// for tests
  ServerTrust trust = ServerTrust::authorities;
  std::string server_name;  // that the certificate is for, if it is not the host's
  Material authorities;     // PEM; not given: those of the system
  Material token;
  Material certificate;  // of the client, PEM
  Material key;
  std::string space;  // the namespace to use where nothing else says one
};

// An error says what is wrong and what is accepted.
using AccessResult = tl::expected<ClusterAccess, std::string>;

// Whom to trust and what to show, read now and written as OpenSSL takes it.
using CertificatesResult = tl::expected<net::tls::ClientCertificates, std::string>;
[[nodiscard]] CertificatesResult certificates_of(const ClusterAccess& access);

struct PodEnvironment {
  std::string service_host;  // KUBERNETES_SERVICE_HOST
  std::string service_port;  // KUBERNETES_SERVICE_PORT
  std::string account_folder = "/var/run/secrets/kubernetes.io/serviceaccount";
  // As it is in this process.
  [[nodiscard]] static PodEnvironment current();
};

[[nodiscard]] AccessResult in_cluster_access(const PodEnvironment& pod);

// Its current-context, with certificates that can be used. Paths in it are relative to its folder.
[[nodiscard]] AccessResult kubeconfig_access(const std::string& path);
// The same of a text. `folder` may be empty.
[[nodiscard]] AccessResult parse_kubeconfig(const std::string& text, const std::string& folder);

}  // namespace aspen::adapter::kube
