// Keeps the token secrets (node/api/pipeline/token_keys.h) in the data directory, and exchanges
// them with the other members: when a link is ready, and whenever they change.
//
// Owner: the assembly; it outlives the actors. Thread: main; the handlers run on the NodeServer's.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "node/actors/links/node_messages.h"
#include "node/api/pipeline/token_keys.h"
#include "node/port/clock.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/port/log.h"

namespace aspen {

class TokenSecrets {
 public:
  // All outlive this.
  struct Ports {
    FileSystem& files;
    const Clock& clock;
    Entropy& entropy;
    LogSink& log;
  };
  // Only a member reads and writes its file: a blank directory may be the template of many.
  TokenSecrets(const Ports& ports, const std::string& data_dir, bool is_member);

  [[nodiscard]] const pipeline::TokenKeys& keys() const noexcept { return keys_; }
  // Before the System starts.
  void connect(cluster::NodeMemory& memory, cluster::NodeRef server);
  // Stores what is new, and repeats what has failed. Precondition: the node is a member.
  void poll();

 private:
  struct Peer {
    std::uint64_t epoch = 0;   // of the link
    bool has_secrets = false;  // its release has them
    bool told = false;
  };
  void on_link(const cluster::NodeEvent& event);
  void on_secrets(const PeerId& from, const Bytes& payload);
  void tell_peers();  // with the mutex held

  const Ports ports_;
  const std::string path_;
  pipeline::TokenKeys keys_;
  std::string stored_;  // the file's content
  bool store_failed_ = false;
  cluster::NodeRef server_;
  std::mutex mutex_;
  std::map<NodeId, Peer> linked_;
};

}  // namespace aspen
