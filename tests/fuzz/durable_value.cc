// What durable actors read: a reply of the store, and the keys and values in it. The choice: what
// the input is. The laws: a refusal says why, and an accepted value comes back.
#include <map>
#include <optional>

#include "node/actors/durable/layout.h"
#include "node/actors/durable/receipts.h"
#include "node/actors/durable/state_codec.h"
#include "node/actors/store_client/etcd_messages.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::durable_value {
namespace {

constexpr int record = 0;
constexpr int mail = 1;
constexpr int state = 2;
constexpr int reply = 3;

enum class Tier { basic, gold };
struct State {
  std::int64_t cents = 0;
  std::optional<std::string> owner;
  std::map<std::string, std::vector<std::int32_t>> holds;
  std::unordered_map<Tier, std::set<std::chrono::sys_seconds>> visits = {};
  std::deque<std::chrono::year_month_day> days = {};
};
struct Stored {
  State state;
  std::string unknown;
};

Result<Stored> decode_state(std::string_view bytes) {
  Stored stored;
  if (durable::StateCodec<State>::read(bytes, stored.state, stored.unknown)) return stored;
  return fail(Code::invalid_argument, "the state cannot be decoded");
}
std::string encode_state(const Stored& stored) {
  return durable::StateCodec<State>::write(stored.state, stored.unknown).value();
}

// The bytes as a segment of a receipt log.
void read_segment(std::string_view bytes) {
  durable::Record whole;
  durable::Receipts receipts;
  if (!receipts.load(whole, {{"1", std::string(bytes)}})) return;
  std::vector<store::Operation> operations;
  receipts.prune(0);
  receipts.save_log("/", operations);
  ASPEN_ASSERT(operations.size() <= 2);
}

void read_reply(const store::Request& request, std::string_view message) {
  const Result<store::Response> response = net::decode_response(request, message);
  if (!response) {
    ASPEN_ASSERT(!std::string_view(response.error().what).empty());
    return;
  }
  const durable::Layout layout("/", "a");
  for (const store::Range& range : response->ranges) {
    static_cast<void>(layout.view_of(range));
    for (const store::KeyValue& item : range.items) {
      const auto slot = layout.slot_of(item.key);
      ASPEN_ASSERT(!slot || slot->shard < durable::shard_count);
    }
  }
}

// A length-delimited protobuf field.
std::string field(int number, const std::string& value) {
  return input_of({number * 8 + 2}, Writer().bytes(value).view());
}

std::vector<std::string> seeds() {
  const durable::Record whole{"state", 1, 2, {{1, 2, 3, "id", 4, "answer"}}, {{"name", "key"}}};
  const durable::Mail letter{"to",
                             1,
                             "payload",
                             "reminder",
                             durable::schema_of<State>().signature,
                             durable::Mail::Period{},
                             "key",
                             1,
                             durable::Mail::Death{}};
  std::string items;
  for (const char* const key : {"/a/control/shards/01", "/a/inbox/01/02/03/id", "/",
                                "/a/control/application", "/a/inbox/01.effects/02"}) {
    items += field(2, field(1, key) + field(5, "1f") + "\x30\x07");
  }
  return {input_of({record}, durable::encode(whole)),
          input_of({record}, durable::encode(whole.receipts)),
          input_of({mail}, durable::encode(letter)),
          input_of({state}, encode_state({{1, "owner", {{"a", {1, 2}}}}, ""})),
          input_of({reply}, "\x10\x01" + field(3, field(1, items)))};
}

void attempt(std::string_view input) {
  Reader in(input);
  const int choice = in.u8() % 4;
  const std::string_view bytes = in.rest();
  const auto encode = [](const auto& value) { return durable::encode(value); };
  if (choice == record) comes_back(bytes, durable::decode_record, encode);
  if (choice == record) read_segment(bytes);
  if (choice == mail) comes_back(bytes, durable::decode_mail, encode);
  if (choice == state) comes_back(bytes, decode_state, encode_state);
  if (choice != reply) return;
  read_reply(store::Txn{.then = {store::Get{"key"}}}, bytes);
  read_reply(store::Watch{"key"}, bytes);
  read_reply(store::Grant{}, bytes);
  static_cast<void>(net::decode_token(bytes));
  ASPEN_ASSERT(net::error_of_status(2, bytes).code != Code::ok);
}

const Target target{"durable_value", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::durable_value
