// Requests as entries of the log, applied one behind the other. Whatever decodes may reach the log
// by way of another member, and there every member meets it. The laws: each gets its answer, none
// harms the store, and what they leave can be opened and read, with exact usage of quotas.
#include "node/base/limits.h"
#include "node/kv/command.h"
#include "node/kv/store.h"
#include "tests/contract/memory_state_store.h"
#include "tests/fuzz/target.h"
#include "tests/kv/random_requests.h"

namespace aspen::fuzz::applied_command {
namespace {

constexpr std::size_t requests_max = 16;

std::vector<Entry> entries_of(Reader in) {
  std::vector<Entry> entries;
  while (in.left() > 0 && entries.size() < requests_max) {
    const std::string_view text = in.bytes();
    if (!in.ok() || !kv::decode_traits(Bytes(text))) break;
    const std::uint64_t index = entries.size() + 1;
    entries.push_back(
        {{Term(1), Index(index)}, EntryKind::command, kv::encode_command({{1, index}, 0}, text)});
  }
  return entries;
}

void attempt(std::string_view input) {
  const std::vector<Entry> entries = entries_of(Reader(input));
  contract::MemoryStateStore state;
  kv::Store store = kv::Store::open(state).value();
  std::size_t answers = 0;
  for (std::span<const Entry> rest = entries; !rest.empty();) {
    const auto applied = store.apply(rest);
    ASPEN_ASSERT(applied.has_value());
    answers += applied->results.size();
    rest = rest.subspan(applied->entries);
  }
  ASPEN_ASSERT(answers == entries.size());
  while (store.clean_pending()) ASPEN_ASSERT(store.clean(limits::clean_rows_max).has_value());
  const kv::Store again = kv::Store::open(state).value();
  ASPEN_ASSERT(again.state() == store.state());
  ASPEN_ASSERT(again.auth().policy->dump() == store.auth().policy->dump());
  for (const auth::Role* role : store.auth().policy->roles()) {
    if (!role->limits.has_quota()) continue;
    auth::Usage counted = kv::UsageByRole(again.auth().usage)[role->id];
    counted.leases = 0;
    ASPEN_ASSERT(counted == kv::measure_usage(state, role->limits.prefix).value());
  }
  ASPEN_ASSERT(again.snapshot()->hash().has_value());
}

std::vector<std::string> seeds() {
  std::vector<std::string> made;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    kv::RandomRequests requests{Prng(seed)};
    requests.around(1, 8);
    Writer out;
    for (int i = 0; i < 8; ++i) out.bytes(kv::encode_request(requests.any()));
    made.push_back(out.take());
  }
  using enum auth::Change::Kind;
  const auth::Caller user{false, "u"};
  Writer out;
  for (const auth::Change& change : std::vector<auth::Change>{
           {add_user, "root"},
           {grant_role, "root", "root"},
           {add_user, "u"},
           {add_role, "", "r"},
           {grant_role, "u", "r"},
           {grant_permission, "", "r", "", false, {auth::Mode::read_write, "a", "z"}},
           {set_limits, "", "r", "", false, {}, {"k", 100, 2, 1}},
           {enable, "", "", "key"}}) {
    out.bytes(kv::encode_request(kv::AuthRequest{change}));
  }
  for (const kv::Request& request : std::vector<kv::Request>{
           kv::LeaseGrantRequest{1, 10}, kv::PutRequest{"k1", "v", 1}, kv::PutRequest{"k2", "v"},
           kv::DeleteRangeRequest{"k2", "l"}, kv::LeaseRevokeRequest{1}}) {
    out.bytes(kv::encode_request(request, &user));
  }
  made.push_back(out.take());
  using State = auth::Fence::State;
  Writer fenced;
  for (const kv::Request& request : std::vector<kv::Request>{
           kv::FenceRequest{{"k", State::restoring, 1}, 100, true},
           kv::FencedTxnRequest{"k", 1, {{}, {{kv::PutRequest{"k1", "v"}}}, {}}},
           kv::FenceRequest{{"k", State::none, 1}}, kv::FenceRequest{{"k", State::read_only, 2}},
           kv::FenceRequest{{"k", State::moved, 2, 500, 101}}, kv::EraseRequest{"k", "l"},
           kv::CompactRequest{101}}) {
    fenced.bytes(kv::encode_request(request));
  }
  made.push_back(fenced.take());
  using Action = kv::RoleRequest::Action;
  Writer roles;
  for (const kv::Request& request : std::vector<kv::Request>{
           kv::RoleRequest{Action::demote, ClusterId(1), 1, 9},
           kv::RoleRequest{Action::follow, ClusterId(1), 1, 5},
           kv::ReplayRequest{{5, 1}, 0, true, false, "part"},
           kv::ReplayEraseRequest{{5, 2}, {"k", "l"}},
           kv::RoleRequest{Action::promote, ClusterId(2), 1, 0, 0, "", {ClusterId(1), 1, 1, 9}},
           kv::RoleRequest{Action::fail_over, ClusterId(1), 1, 0, 0, "", {}, 100}}) {
    roles.bytes(kv::encode_request(request));
  }
  made.push_back(roles.take());
  return made;
}

// Every put of the same value stores it again.
const Target target{"applied_command", seeds, attempt, {1024, 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::applied_command
