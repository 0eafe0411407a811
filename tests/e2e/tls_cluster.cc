#include "tests/e2e/tls_cluster.h"

#include <signal.h>

#include <filesystem>

namespace aspen::e2e {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;
using support::CertificateAuthority;
using support::CertificateSpec;
using support::Issued;
using support::replace_file;

namespace {

constexpr std::size_t requests_per_connection = 10;

std::string name_of(TlsCluster::Port port) {
  return port == TlsCluster::Port::client ? "client" : "peer";
}

}  // namespace

TlsCluster::TlsCluster() : TestCluster("2s") {
  std::filesystem::create_directories(options().directory + "/client");
  for (std::size_t i = 0; i < node_count; ++i) {
    // No peer secret: certificates must do. The debug level keeps repeated lines, which tests
    // count.
    std::vector<std::string> flags{"--peer-secret-file=", "--log-level=debug"};
    for (const Port port : {Port::client, Port::peer}) {
      std::filesystem::create_directories(tls_folder(i, port));
      support::add_tls_flags(flags, name_of(port), tls_folder(i, port));
    }
    set_flags(i, std::move(flags));
    write_bundle(i, authority_.certificate());
  }
  renew_all(authority_, hours(10));
  use_client(authority_.issue({}), authority_.certificate());
}

std::string TlsCluster::tls_folder(std::size_t index, Port port) const {
  return node(index).directory + "-" + name_of(port);
}

CertificateSpec TlsCluster::spec(std::size_t index, Port port) const {
  CertificateSpec made;
  made.common_name = node(index).name + " " + name_of(port);
  if (port == Port::peer) made.hosts = {node(index).name};
  if (port == Port::client) made.addresses = {"127.0.0.1"};
  return made;
}

void TlsCluster::write_certificate(std::size_t index, Port port, const Issued& issued) {
  replace_file(tls_folder(index, port) + "/tls.crt", issued.certificate);
  replace_file(tls_folder(index, port) + "/tls.key", issued.key);
}

void TlsCluster::write_bundle(std::size_t index, const std::string& bundle) {
  replace_file(tls_folder(index, Port::client) + "/ca.crt", bundle);
  replace_file(tls_folder(index, Port::peer) + "/ca.crt", bundle);
}

void TlsCluster::renew_all(CertificateAuthority& authority, hours lifetime) {
  for (std::size_t i = 0; i < node_count; ++i) {
    for (const Port port : {Port::client, Port::peer}) {
      CertificateSpec made = spec(i, port);
      made.end = lifetime;
      write_certificate(i, port, authority.issue(made));
    }
  }
}

bool TlsCluster::renewed(std::size_t times) const {
  for (std::size_t i = 0; i < node_count; ++i) {
    if (log_count(i, "certificates renewed") < times) return false;
  }
  return true;
}

void TlsCluster::use_client(const Issued& issued, const std::string& roots) {
  const std::string folder = options().directory + "/client/";
  replace_file(folder + "tls.crt", issued.certificate);
  replace_file(folder + "tls.key", issued.key);
  replace_file(folder + "ca.crt", roots);
  const std::lock_guard lock(mutex_);
  client_ = issued;
  client_roots_ = roots;
}

std::shared_ptr<grpc::Channel> TlsCluster::connect(std::size_t index) const {
  const std::lock_guard lock(mutex_);
  return connect(index, client_, client_roots_);
}

std::shared_ptr<grpc::Channel> TlsCluster::connect(std::size_t index, const Issued& issued,
                                                   const std::string& roots) const {
  grpc::ChannelArguments arguments;
  // Otherwise channels share connections.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return grpc::CreateCustomChannel(node(index).client_address(),
                                   grpc::SslCredentials({roots, issued.key, issued.certificate}),
                                   arguments);
}

grpc::Status TlsCluster::put(const std::shared_ptr<grpc::Channel>& channel,
                             const std::string& key) {
  etcdserverpb::PutRequest request;
  etcdserverpb::PutResponse response;
  request.set_key(key);
  request.set_value("value");
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + seconds(30));
  return etcdserverpb::KV::NewStub(channel)->Put(&context, request, &response);
}

std::size_t TlsCluster::count_keys() const {
  etcdserverpb::RangeRequest request;
  etcdserverpb::RangeResponse response;
  request.set_key("load/");
  request.set_range_end("load0");
  request.set_count_only(true);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + seconds(10));
  const auto stub = etcdserverpb::KV::NewStub(connect(0));
  if (!stub->Range(&context, request, &response).ok()) return 0;
  return static_cast<std::size_t>(response.count());
}

std::vector<std::string> TlsCluster::client_flags() const {
  const std::string folder = options().directory + "/client/";
  return {"--cacert=" + folder + "ca.crt", "--cert=" + folder + "tls.crt",
          "--key=" + folder + "tls.key"};
}

Ended TlsCluster::etcdctl(std::size_t index, const std::vector<std::string>& words) const {
  std::vector<std::string> arguments{
      "/usr/bin/env",      "ETCDCTL_API=3",
      "etcdctl",           "--endpoints=https://" + node(index).client_address(),
      "--dial-timeout=3s", "--command-timeout=5s"};
  arguments.insert(arguments.end(), words.begin(), words.end());
  return run_to_end(arguments);
}

Ended TlsCluster::aspenctl(std::size_t index, const std::vector<std::string>& words) const {
  std::vector<std::string> arguments{program("aspenctl"), "--endpoints",
                                     node(index).client_address()};
  for (const std::string& flag : client_flags()) arguments.push_back(flag);
  arguments.insert(arguments.end(), words.begin(), words.end());
  return run_to_end(arguments);
}

std::size_t TlsCluster::log_count(std::size_t index, const std::string& text) const {
  const std::string all = log(index);
  std::size_t found = 0;
  for (std::size_t at = all.find(text); at != std::string::npos; at = all.find(text, at + 1)) {
    ++found;
  }
  return found;
}

// There is no condition to wait for: a stopped process says nothing.
void TlsCluster::let_links_break(std::size_t index) {
  ASSERT_EQ(::kill(node(index).pid, SIGSTOP), 0);
  std::this_thread::sleep_for(seconds(2));
  ASSERT_EQ(::kill(node(index).pid, SIGCONT), 0);
}

// ---- load

TlsLoad::TlsLoad(const TlsCluster& cluster, std::vector<std::size_t> nodes) {
  for (const std::size_t node : nodes) {
    for (const Habit habit : {Habit::stays, Habit::comes_and_goes}) {
      threads_.emplace_back([this, &cluster, node, habit] { run(cluster, node, habit); });
    }
  }
}

void TlsLoad::stop() {
  stopping_ = true;
  threads_.clear();
}

void TlsLoad::run(const TlsCluster& cluster, std::size_t node, Habit habit) {
  const std::string prefix =
      "load/" + std::to_string(node) + (habit == Habit::stays ? "/stays/" : "/comes/");
  std::shared_ptr<grpc::Channel> channel = cluster.connect(node);
  for (std::size_t i = 0; !stopping_; ++i) {
    if (habit == Habit::comes_and_goes && i % requests_per_connection == 0) {
      channel = cluster.connect(node);
    }
    const grpc::Status status = TlsCluster::put(channel, prefix + std::to_string(i));
    if (status.ok()) {
      ++done_;
      continue;
    }
    const std::lock_guard lock(mutex_);
    failures_.push_back(prefix + std::to_string(i) + ": " + status.error_message());
  }
}

bool TlsLoad::goes_on(std::size_t more) {
  const std::size_t wanted = done_ + more;
  return eventually([&] { return done_ >= wanted; });
}

std::vector<std::string> TlsLoad::failures() const {
  const std::lock_guard lock(mutex_);
  return failures_;
}

}  // namespace aspen::e2e
