// What actors of other programs say. Choices: a message, a notice between sessions, or casts that a
// session gets, each with its length in front. The laws: what is accepted comes back; a session
// that hears anything at all goes on, and delivers nothing to an actor that does not exist.
#include <algorithm>

#include "node/actors/remote/remote_ref.h"
#include "node/actors/remote/session.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::remote_message {
namespace {

constexpr int a_message = 0;
constexpr int a_notice = 1;
constexpr int casts = 2;

// Declares nothing, like any message: its fuzzer comes from its fields.
struct Order {
  std::string customer;
  std::vector<std::pair<std::uint32_t, double>> items;
  std::optional<std::chrono::milliseconds> within;
  std::map<std::string, std::vector<bool>> marks;
  std::variant<bool, std::string> paid;
  std::vector<Order> parts;
};

// Nobody lives here.
class Desert final : public remote::SessionOwner, public remote::RefPort {
 public:
  void wake(remote::Session& /*session*/) noexcept override {}
  remote::RefPort& refs() noexcept override { return *this; }
  Instant now() const noexcept override { return {}; }
  remote::KnownActor find_actor(std::uint64_t /*id*/) noexcept override { return {}; }
  void await_room(remote::Session& /*session*/, std::uint64_t /*id*/) override {
    ASPEN_UNREACHABLE();  // there is no mailbox that could be full
  }
  void on_notice(remote::Session& /*session*/, remote::Notice&& /*notice*/) override {}
  void on_open(remote::Session& /*session*/) override {}
  void on_life_ended(remote::Session& /*session*/) override {}
  void on_nonsense(remote::Session& /*session*/, const char* what) override {
    ASPEN_ASSERT(!std::string_view(what).empty());
  }
  void on_undelivered(remote::Session& /*session*/, const remote::Undelivered& what) override {
    ASPEN_ASSERT(what.error.code != Code::ok);
  }
  Result<remote::ActorAddress> address_of(const actor::AnyRef& /*actor*/,
                                          const remote::Speaker& /*speaks*/) noexcept override {
    return fail(Code::not_found, "nobody lives here");
  }
  Result<actor::AnyRef> actor_at(const remote::ActorAddress& /*address*/,
                                 const remote::Speaker& /*speaks*/) noexcept override {
    return fail(Code::not_found, "nobody lives here");
  }
};

void hear(Reader& in) {
  Desert desert;
  remote::Session session(desert, {NodeId(1), {1, 1}}, {1 << 20, 1 << 16});
  session.on_linked();
  while (in.left() > 0) {
    session.on_cast(in.bytes());
    for (const Bytes& bytes : session.collect()) ASPEN_ASSERT(!bytes.empty());
  }
  session.on_unlinked();
  session.end_life(remote::Session::End::gone, "the end");
}

void attempt(std::string_view text) {
  Reader in(text);
  const int choice = in.u8() % 3;
  if (choice == a_message) {
    static_cast<void>(remote::try_bytes<Order>(in.rest(), remote::Format::named));
    return static_cast<void>(remote::try_bytes<Order>(in.rest()));
  }
  if (choice == a_notice) return static_cast<void>(remote::try_bytes<remote::Notice>(in.rest()));
  hear(in);
}

std::string cast_of(remote::Envelope envelope, std::string_view rest) {
  return std::string(1, static_cast<char>(envelope)).append(rest);
}

std::string entry_of(remote::EntryKind kind, std::string_view body) {
  const remote::EntryHead head{static_cast<std::uint32_t>(body.size()), kind, 7, 8};
  const auto bytes = remote::encode(head);
  return std::string(bytes.data(), bytes.size()).append(body);
}

// A greeting that the session answers, and a parcel with an entry of each kind.
std::string conversation() {
  Writer parcel;
  parcel.u32(1).u64(1);
  parcel.raw(entry_of(remote::EntryKind::tell, "message"));
  parcel.raw(entry_of(remote::EntryKind::ask, "a number and a message"));
  parcel.raw(entry_of(remote::EntryKind::reply, std::string(1, '\0')));
  parcel.raw(entry_of(remote::EntryKind::notice, remote::encoded(remote::Notice(remote::Full{7}))));
  const std::string part = entry_of(remote::EntryKind::tell, "in one piece");
  Writer piece;
  piece.u32(static_cast<std::uint32_t>(part.size())).raw(part);
  parcel.raw(entry_of(remote::EntryKind::piece, piece.view()));
  Writer all;
  all.bytes(cast_of(remote::Envelope::greeting, remote::encoded(remote::Greeting{1, 1, 1, 0})));
  all.bytes(cast_of(remote::Envelope::parcel, parcel.view()));
  all.bytes(cast_of(remote::Envelope::receipt, remote::encoded(remote::Receipt{1, 1, 5})));
  return all.take();
}

std::vector<std::string> seeds() {
  Order order{"somebody", {{1, 2.5}, {3, 4}}, std::chrono::milliseconds(5), {}, "cash", {}};
  order.marks["a"] = {true, false};
  order.parts.emplace_back().customer = "another";
  const remote::Listed listed{{{"name", 1, {2, 3}}}, {"old"}, {{"group", 4, {}}}, {}};
  return {input_of({a_message}, remote::encoded(order)),
          input_of({a_message}, remote::encoded(order, nullptr, remote::Format::named)),
          input_of({a_notice},
                   remote::encoded(remote::Notice(remote::News{1, {2, 3}, 1, true, listed}))),
          input_of({a_notice}, remote::encoded(remote::Notice(remote::Met{{{1, "n", "a:1"}}}))),
          input_of({casts}, conversation())};
}

// A part of an order is a struct of some hundred bytes, and takes a few on the wire.
const Target target{"remote_message", seeds, attempt, {128, 128 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::remote_message
