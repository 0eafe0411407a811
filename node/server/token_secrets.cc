#include "node/server/token_secrets.h"

#include <algorithm>
#include <utility>

#include "node/replica/members/peer_formats.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/small_file.h"

namespace aspen {

// Without its file a member loses little: the others have the secrets too, and clients can log in
// again. So the node starts anyway.
TokenSecrets::TokenSecrets(const Ports& ports, const std::string& data_dir, bool is_member)
    : ports_(ports), path_(data_dir + "/" + data_directory::token_secrets_file) {
  if (is_member) {
    const Result<bool> loaded =
        data_directory::read_small_file(ports_.files, path_).and_then([this](std::string&& text) {
          stored_ = std::move(text);
          return keys_.merge(stored_);
        });
    if (loaded) return;
    if (loaded.error().code != Code::not_found) {
      ports_.log.warn("auth", "replacing an unreadable file; clients may have to log in again",
                      {{"file", path_}, {"error", loaded.error()}});
    }
  }
  keys_.add_new_secret(ports_.clock.wall(), ports_.entropy);
  if (is_member) poll();
}

void TokenSecrets::connect(cluster::NodeMemory& memory, cluster::NodeRef server) {
  server_ = server;
  memory.subscribers.emplace_back([this](const cluster::NodeEvent& event) { on_link(event); });
  memory.handlers[wire::cast_token_secrets] =
      [this](const PeerId& from, GroupId, const Bytes& payload) { on_secrets(from, payload); };
}

void TokenSecrets::poll() {
  {
    const std::lock_guard lock(mutex_);
    tell_peers();
  }
  std::string current = keys_.encode();
  if (current == stored_) return;
  const Result<void> written = data_directory::write_small_file(ports_.files, path_, current);
  if (written) {
    stored_ = std::move(current);
  } else if (!store_failed_) {
    ports_.log.warn("auth", "cannot store the token secrets; retrying",
                    {{"file", path_}, {"error", written.error()}});
  }
  store_failed_ = !written;
}

void TokenSecrets::on_link(const cluster::NodeEvent& event) {
  using Kind = cluster::NodeEvent::Kind;
  const std::lock_guard lock(mutex_);
  if (event.kind == Kind::ready) {
    linked_[event.peer.id] = {event.epoch, event.format >= replica::token_secrets_format};
  } else if (event.kind == Kind::disconnected) {
    std::erase_if(linked_, [&event](const auto& each) {
      return each.first == event.peer.id && each.second.epoch == event.epoch;
    });
  }
  keys_.set_policy_key_signs(
      std::ranges::any_of(linked_, [](const auto& each) { return !each.second.has_secrets; }));
  tell_peers();
}

void TokenSecrets::on_secrets(const PeerId& from, const Bytes& payload) {
  const Result<bool> changed = keys_.merge(payload.view());
  if (!changed) {
    return ports_.log.warn("cluster", "dropped a malformed message",
                           {{"from", from.id}, {"error", changed.error()}});
  }
  if (!*changed) return;
  const std::lock_guard lock(mutex_);
  for (auto& [id, peer] : linked_) peer.told = false;
  tell_peers();
}

void TokenSecrets::tell_peers() {
  for (auto& [id, peer] : linked_) {
    if (!peer.has_secrets || peer.told) continue;
    cluster::Cast cast{id, {}, the_group, wire::cast_token_secrets, Bytes(keys_.encode())};
    peer.told = server_.tell(std::move(cast)).has_value();
  }
}

}  // namespace aspen
