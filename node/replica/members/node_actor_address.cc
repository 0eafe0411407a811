// What the members know of this node's addresses, beside what it was told itself: --advertise-peer
// and --advertise-client. Also its name, after a rename.
#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/replica/members/node_actor.h"

namespace aspen::replica {

namespace {

constexpr Duration update_timeout = std::chrono::seconds(10);

bool reached_at(const Member& member, const std::string& client_address) {
  return std::ranges::contains(member.client_addresses, client_address);
}

}  // namespace

// The membership has the last word: names of one address may differ.
void NodeActor::compare_addresses() noexcept {
  const Member* own = identity_.bootstrap.find(identity_.self.id);
  ASPEN_ASSERT(own != nullptr);
  const Advertised& said = parts_.advertised;
  if (!said.peer_address.empty() && said.peer_address != own->peer_address) {
    parts_.log.warn("init", "this member's registered peer address differs from --advertise-peer",
                    {{"member", own->peer_address}, {"advertised", said.peer_address}});
  }
  const bool differs = !said.client_address.empty() && !own->client_addresses.empty() &&
                       !reached_at(*own, said.client_address);
  if (!differs) return;
  parts_.log.warn("init",
                  "this member's registered client addresses differ from --advertise-client; the "
                  "flag takes effect at the next start",
                  {{"member", own->client_addresses.front()}, {"advertised", said.client_address}});
}

// After a start: the node may have moved since its clients' address was written down.
void NodeActor::on(CheckOwnEntry&&, Context& context) noexcept {
  if (updates_entry_ || stopping_) return;
  const Result<void> asked =
      context.ask(parts_.raft, GetView{}, view_timeout,
                  [](NodeActor& self, Result<ReplicaView>&& view, Context& then) noexcept {
                    if (view && view->running && !self.updates_entry_)
                      self.update_own_entry(*view, then);
                  });
  ASPEN_MAYBE(asked.has_value());  // otherwise with the next check
}

bool ClientAddresses::published_in(const Member& member) const {
  const auto listed = [&member](const std::string& at) { return reached_at(member, at); };
  const auto advertised = [this](const std::string& at) { return std::ranges::count(all, at) > 0; };
  return std::ranges::all_of(all, listed) &&
         (!exclusive || all.empty() || std::ranges::all_of(member.client_addresses, advertised));
}

ClientAddresses NodeActor::advertised_addresses() const {
  const Advertised& said = parts_.advertised;
  std::vector<std::string> all = said.more_client_addresses;
  if (!said.client_address.empty()) all.insert(all.begin(), said.client_address);
  return {std::move(all), said.exclusive};
}

void NodeActor::update_own_entry(const ReplicaView& view, Context& context) noexcept {
  ASPEN_ASSERT(!parts_.advertised.client_address.empty() || parts_.advertised.renamed);
  ASPEN_ASSERT(!updates_entry_);
  const Member* own = view.config.find(identity_.self.id);
  // Its log may end before it was added; a leader brings the rest.
  if (view.raft.soft.leader.value == 0 || own == nullptr) return;
  ClientAddresses addresses = advertised_addresses();
  if (addresses.published_in(*own)) {
    publishes_addresses_ = false;
    // A renamed member keeps checking: entries that it still lacks may hold another of its names.
    if (!parts_.advertised.renamed) {
      entry_check_ = {};
    } else if (own->name != identity_.name) {
      publish_name(context);
    }
    return;
  }
  const membership::UpdateMember update{identity_.self.id, {}, std::move(addresses.all)};
  const Instant deadline = parts_.clock.now() + update_timeout;
  const Result<void> asked = context.ask(
      parts_.raft, Control{membership::Change{update, std::nullopt}, deadline}, 2 * update_timeout,
      [](NodeActor& self, Result<ControlAnswer>&& answer, Context&) noexcept {
        self.updates_entry_ = false;  // the next check sees what became of it
        const std::string& address = self.parts_.advertised.client_address;
        if (answer) {
          self.parts_.log.info("node", "updated this member's client address",
                               {{"address", address}});
        } else if (!std::exchange(self.entry_refused_, true)) {
          self.parts_.log.warn("node", "cannot update this member's client address yet",
                               {{"address", address}, {"error", answer.error()}});
        }
      });
  updates_entry_ = asked.has_value();
}

void NodeActor::publish_name(Context& context) noexcept {
  ASPEN_ASSERT(identity_.initialised());
  ASPEN_ASSERT(!updates_entry_);
  const membership::BindMember bind{
      identity_.self.id, identity_.self.incarnation, identity_.name, {}};
  const Instant deadline = parts_.clock.now() + update_timeout;
  const Result<void> asked = context.ask(
      parts_.raft, Control{membership::Change{bind, std::nullopt}, deadline}, 2 * update_timeout,
      [](NodeActor& self, Result<ControlAnswer>&& answer, Context&) noexcept {
        self.updates_entry_ = false;
        if (answer) {
          self.parts_.log.info("node", "published this member's new name");
        } else if (!std::exchange(self.name_refused_, true)) {
          self.parts_.log.warn("node",
                               "cannot publish this member's new name yet: that needs a quorum");
        }
      });
  updates_entry_ = asked.has_value();
}

}  // namespace aspen::replica
