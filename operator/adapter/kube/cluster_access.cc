#include "operator/adapter/kube/cluster_access.h"

#include <yaml-cpp/yaml.h>

#include <chrono>
#include <cstdlib>
#include <utility>

#include "node/base/base64.h"
#include "node/base/text.h"
#include "node/platform/posix/written_file.h"

namespace aspen::adapter::kube {
namespace {

constexpr std::size_t file_bytes_max = 1024 * 1024;

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? std::string() : std::string(value);
}

// A field's text, empty if there is none.
std::string text_of(const YAML::Node& map, const char* name) {
  if (!map.IsMap()) return {};
  const YAML::Node value = map[name];
  return value.IsDefined() && value.IsScalar() ? value.Scalar() : std::string();
}

// Entries of kubeconfig lists are {name: N, <kind>: {...}}.
std::optional<YAML::Node> entry(const YAML::Node& root, const char* list, const char* kind,
                                const std::string& name) {
  const YAML::Node entries = root[list];
  if (!entries.IsDefined() || !entries.IsSequence()) return std::nullopt;
  for (const YAML::Node& item : entries) {
    if (text_of(item, "name") != name || !item[kind].IsDefined()) continue;
    if (item[kind].IsMap()) return item[kind];
  }
  return std::nullopt;
}

struct Folder {
  std::string path;
  [[nodiscard]] std::string resolve(const std::string& file) const {
    if (file.empty() || file.front() == '/' || path.empty()) return file;
    return path + "/" + file;
  }
};

// `name`-data wins over `name`, as with kubectl. Gives a message if the data is not base64.
std::string read_material(const YAML::Node& map, const std::string& name, const Folder& folder,
                          Material& out) {
  const std::string encoded = text_of(map, (name + "-data").c_str());
  if (!encoded.empty()) {
    auto text = decode_base64(encoded, Base64Syntax::lenient);
    if (!text || text->empty()) return name + "-data is not base64";
    out.text = std::move(*text);
    return {};
  }
  out.file = folder.resolve(text_of(map, name.c_str()));
  return {};
}

std::string check_server(const std::string& server) {
  const std::size_t scheme = server.find("://");
  const std::string name = server.substr(0, scheme == std::string::npos ? 0 : scheme);
  if (name != "https" && name != "http") {
    return "server is '" + server + "'; expected an https:// or http:// URL";
  }
  if (server.compare(scheme + 3, 1, "[") == 0) {
    return "server is '" + server +
           "', but an IPv6 literal is not supported; use a host name, and set tls-server-name if "
           "the certificate is for a different name";
  }
  return {};
}

std::string read_cluster(const YAML::Node& cluster, const Folder& folder, ClusterAccess& access) {
  access.server = text_of(cluster, "server");
  if (std::string wrong = check_server(access.server); !wrong.empty()) return wrong;
  if (!text_of(cluster, "proxy-url").empty()) return "proxy-url is not supported";
  access.server_name = text_of(cluster, "tls-server-name");
  const YAML::Node skip = cluster["insecure-skip-tls-verify"];
  if (skip.IsDefined() && skip.as<bool>(false)) access.trust = ServerTrust::anyone;
  return read_material(cluster, "certificate-authority", folder, access.authorities);
}

std::string read_user(const YAML::Node& user, const Folder& folder, ClusterAccess& access) {
  for (const char* name : {"exec", "auth-provider", "username", "as"}) {
    if (user[name].IsDefined()) {
      return std::string("the user's ") + name +
             " is not supported; use token, tokenFile, or client-certificate with client-key";
    }
  }
  access.token.text = text_of(user, "token");
  access.token.file = folder.resolve(text_of(user, "tokenFile"));
  // kubectl prefers the file, which may be renewed.
  if (!access.token.file.empty()) access.token.text.clear();
  std::string wrong = read_material(user, "client-certificate", folder, access.certificate);
  if (wrong.empty()) wrong = read_material(user, "client-key", folder, access.key);
  if (wrong.empty() && access.certificate.given() != access.key.given()) {
    wrong = "client-certificate and client-key must be set together";
  }
  return wrong;
}

AccessResult access_of(const YAML::Node& root, const Folder& folder) {
  if (!root.IsMap()) return tl::unexpected<std::string>("the file is not a YAML map");
  const std::string current = text_of(root, "current-context");
  if (current.empty()) return tl::unexpected<std::string>("current-context is not set");
  const auto context = entry(root, "contexts", "context", current);
  if (!context) return tl::unexpected("there is no context '" + current + "'");
  const std::string cluster_name = text_of(*context, "cluster");
  const auto cluster = entry(root, "clusters", "cluster", cluster_name);
  if (!cluster) return tl::unexpected("there is no cluster '" + cluster_name + "'");
  ClusterAccess access;
  access.space = text_of(*context, "namespace");
  std::string wrong = read_cluster(*cluster, folder, access);
  const std::string user_name = text_of(*context, "user");
  if (wrong.empty() && !user_name.empty()) {
    const auto user = entry(root, "users", "user", user_name);
    wrong = user ? read_user(*user, folder, access) : "there is no user '" + user_name + "'";
  }
  if (!wrong.empty()) return tl::unexpected(wrong);
  return access;
}

}  // namespace

std::optional<std::string> Material::read() const {
  if (file.empty()) return text;
  Result<std::string> bytes = platform::posix::read_written_bytes(file, file_bytes_max);
  return bytes ? std::optional(std::move(*bytes)) : std::nullopt;
}

CertificatesResult certificates_of(const ClusterAccess& access) {
  struct Part {
    const char* name;
    const Material& material;
    std::string content;
  };
  Part parts[] = {{"certificate-authority", access.authorities, ""},
                  {"client-certificate", access.certificate, ""},
                  {"client-key", access.key, ""}};
  for (Part& part : parts) {
    const std::string& file = part.material.file;
    Result<std::string> content = file.empty()
                                      ? Result<std::string>(part.material.text)
                                      : platform::posix::read_written_bytes(file, file_bytes_max);
    if (!content) return tl::unexpected(part.name + (" " + file) + ": " + content.error().what);
    if (part.material.given() && content->empty()) {
      return tl::unexpected(part.name + (" " + file) + ": the file is empty");
    }
    part.content = std::move(*content);
  }
  const auto named = [](const Part& part) {
    const std::string& file = part.material.file;
    return net::tls::NamedContent{file.empty() ? part.name : part.name + (" " + file),
                                  part.content};
  };
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  auto parsed = net::tls::parse_client_certificates(
      {named(parts[0]), named(parts[1]), named(parts[2])}, WallTime{Duration(now).count()});
  if (!parsed) return tl::unexpected(parsed.error().text);
  return std::move(*parsed);
}

PodEnvironment PodEnvironment::current() {
  PodEnvironment pod;
  pod.service_host = variable("KUBERNETES_SERVICE_HOST");
  pod.service_port = variable("KUBERNETES_SERVICE_PORT");
  return pod;
}

AccessResult in_cluster_access(const PodEnvironment& pod) {
  if (pod.service_host.empty() || pod.service_port.empty()) {
    return tl::unexpected<std::string>(
        "not running in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set; "
        "use --kubeconfig outside Kubernetes");
  }
  ClusterAccess access;
  // The library reaches no IPv6 literal; the name is in the server's certificate as well.
  const bool literal = pod.service_host.find(':') != std::string::npos;
  const std::string host = literal ? "kubernetes.default.svc" : pod.service_host;
  access.server = "https://" + host + ":" + pod.service_port;
  access.authorities.file = pod.account_folder + "/ca.crt";
  access.token.file = pod.account_folder + "/token";
  if (!access.authorities.read() || !access.token.read()) {
    return tl::unexpected("the service account's token and ca.crt are not in " +
                          pod.account_folder);
  }
  access.space = trimmed(Material{"", pod.account_folder + "/namespace"}.read().value_or(""));
  return access;
}

AccessResult parse_kubeconfig(const std::string& text, const std::string& folder) {
  try {
    return access_of(YAML::Load(text), Folder{folder});
  } catch (const YAML::Exception& error) {
    return tl::unexpected<std::string>(error.what());
  }
}

AccessResult kubeconfig_access(const std::string& path) {
  const Result<std::string> text = platform::posix::read_written_text(path, file_bytes_max);
  if (!text) return tl::unexpected(path + ": " + text.error().what);
  const std::size_t slash = path.rfind('/');
  auto access =
      parse_kubeconfig(*text, slash == std::string::npos ? "" : path.substr(0, slash + 1));
  if (!access) return tl::unexpected(path + ": " + access.error());
  if (const auto usable = certificates_of(*access); !usable) {
    return tl::unexpected(path + ": " + usable.error());
  }
  return access;
}

}  // namespace aspen::adapter::kube
