// Each change to a stored type keeps the data, or is refused with the names of type and field.
#include <gtest/gtest.h>

#include "tests/actors/durable/upgrade.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

// clang-format off
struct Base { long cents = 0; long limit = 0; };
struct Renamed { long balance = 0; long limit = 0; };
struct Narrowed { int cents = 0; long limit = 0; };
struct Nested { Base money; };
struct Listed { long cents = 0; long limit = 0; auto fields() { return std::tie(cents, limit); } };
struct Swapped { long cents = 0; long limit = 0; auto fields() { return std::tie(limit, cents); } };
struct Shifted { long cents = 0; long limit = 0; auto fields() { return std::tie(limit); } };
struct Reused { long cents = 0; long debt = 0; auto fields() { return std::tie(cents, debt); } };
struct Replaced { static constexpr std::array removed_fields{"limit"}; long cents; int age = 3; };
struct Wide { long cents, limit, c, d, e, f, g, h, i, j, k, l, m, n, o, p,
              q, r, s, t, u, v, w, x, y, z, a1, a2, a3, a4, a5, a6; };

struct Item { long cents = 0; };
struct Discounted { long cents = 0; std::optional<long> discount; };
struct Rebated { long cents = 0; std::optional<int> discount; };
struct Undiscounted { static constexpr std::array removed_fields{"discount"}; long cents = 0; };
template <class T> struct Cart { std::vector<T> items; };

enum class Status { open, paid };
enum class Appended { open, settled, refunded };
enum class Inserted { open, held, paid };
namespace older { enum class Status { open }; }
using Shortened = older::Status;
template <class T> struct Order { long cents = 0; T status{}; };
struct Open {};
struct Paid {};
struct Refunded {};
struct WithMember { long cents = 0; int durable_version = 7; std::array<char, 4096> page{}; };

// No structured binding can take these apart, or not by address.
struct Derived : Item { long own = 0; auto fields() { return std::tie(cents, own); } };
struct WithArray { long two[2]; auto fields() { return std::tie(two[0], two[1]); } };  // NOLINT
struct WithBits { long cents; unsigned dirty : 1; auto fields() { return std::tie(cents); } };
struct WithUnion { long a; union { long b; double c; }; auto fields() { return std::tie(a, b); } };
// clang-format on

struct Second {
  static constexpr int durable_version = 2;
  static Second migrate(const Item& former) { return {static_cast<double>(former.cents) / 100}; }
  double dollars = 0;
};
struct Third {
  static constexpr int durable_version = 3;
  static Third migrate(Second former) noexcept { return {{former.dollars}}; }
  std::deque<double> history;
};

template <class To, class From>
void expect_refused(const From& from, const char* part) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, part, Loaded<To>(saved(from)).refusal);
}
template <class To, class From>
To upgraded(const From& from) {
  const Loaded<To> loaded(saved(from));
  EXPECT_EQ(loaded.refusal, "");
  return loaded.state;
}

TEST(SchemaTest, RefusesAnUnrelatedEnum) {
  enum class Colour { red, green };
  expect_refused<Order<Colour>>(Order<Status>{}, ".status: enum Colour");
}

struct ByRow {
  int row, seat;
  auto operator<=>(const ByRow&) const = default;
};
struct BySeat {
  int seat, row;
  auto operator<=>(const BySeat&) const = default;
};
TEST(SchemaTest, KeepsASetWhoseKeyHasItsMembersReordered) {
  const Order<std::set<ByRow>> stored{0, {{1, 9}, {2, 3}}};
  EXPECT_EQ(upgraded<Order<std::set<BySeat>>>(stored).status, (std::set<BySeat>{{9, 1}, {3, 2}}));
}

TEST(SchemaTest, LocatesTheFieldThatAMigrationWouldLose) {
  expect_refused<Second>(Base{1, 2}, "the one after cents");
}

TEST(SchemaTest, RefusesWhatWouldResetAField) {
  expect_refused<Renamed>(Base{1, 2}, "Renamed.balance is not stored");
  expect_refused<Narrowed>(Base{1, 2}, "Narrowed.cents was stored with another type");
  expect_refused<Nested>(Base{1, 2}, "Nested.money is not stored");
  expect_refused<Listed>(Base{1, 2}, "Listed.cents is not stored");
  expect_refused<Base>(Listed{1, 2}, "Base.cents is not stored");
  expect_refused<Cart<Renamed>>(Cart<Base>{}, ".items was stored with another type");
  EXPECT_EQ(upgraded<Replaced>(Base{1, 2}).age, 3);
  EXPECT_EQ(upgraded<Wide>(Base{1, 2}).limit, 2);
}

TEST(SchemaTest, RefusesToDropANestedField) {
  const Cart<Discounted> cart{{{100, 30}}};
  expect_refused<Cart<Item>>(cart, ".items: the stored Item has an optional field");
  expect_refused<Cart<Rebated>>(cart, ".items: the stored Rebated has an optional field");
  EXPECT_EQ(upgraded<Cart<Undiscounted>>(cart).items.at(0).cents, 100);
}

TEST(SchemaTest, RefusesWhatHasMovedToAnotherNumber) {
  expect_refused<Swapped>(Listed{1, 2}, "Swapped.limit was stored as number 1, but is number 0");
  expect_refused<Reused>(Listed{1, 2}, "Reused.debt has taken the place of another name");
  expect_refused<Cart<std::variant<Open, Refunded>>>(Cart<std::variant<Open, Paid>>{},
                                                     "Refunded has");
  expect_refused<Shifted>(Listed{1, 2}, "Shifted.limit was stored as number 1");
  expect_refused<Cart<Swapped>>(Cart<Listed>{}, ".items.limit was stored as number 1");
  expect_refused<Cart<Inserted>>(Cart<Status>{}, ".items::paid was stored as number 1");
  expect_refused<Cart<std::variant<Paid, Open>>>(Cart<std::variant<Open, Paid>>{}, ".items::Paid");
  EXPECT_EQ(upgraded<Cart<Appended>>(Cart<Status>{{Status::paid}}).items.at(0), Appended::settled);
}

TEST(SchemaTest, TheLibrarysEnumsAreReadAsRelease05StoredThem) {
  enum class Together : std::uint8_t { one, all, later };
  enum class WhenFull : std::uint8_t { refuse_new, refuse_oldest };
  EXPECT_EQ(upgraded<Cart<actor::RestartStrategy>>(Cart<Together>{{Together::all}}).items.at(0),
            actor::RestartStrategy::one_for_all);
  EXPECT_EQ(upgraded<Cart<actor::OverflowStrategy>>(Cart<WhenFull>{{WhenFull::refuse_oldest}})
                .items.at(0),
            actor::OverflowStrategy::drop_oldest);
}

TEST(SchemaTest, AnOlderReleaseKeepsTheNumbersThatItDoesNotKnow) {
  const std::string once = Loaded<Item>(saved(Order<Status>{1, Status::paid})).save();
  EXPECT_EQ(Loaded<Item>(once).save(), once);
  EXPECT_EQ(Loaded<Order<Status>>(once).state.status, Status::paid);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "status::paid", Loaded<Order<Inserted>>(once).refusal);

  const std::string shortened = Loaded<Order<Shortened>>(saved(Order<Status>{})).save();
  EXPECT_NE(Loaded<Order<Inserted>>(shortened).refusal, "");
  EXPECT_EQ(Loaded<Order<Status>>(shortened).save(), saved(Order<Status>{}));
}

TEST(SchemaTest, TheAdviceOnAFormerStructIsNotToMigrate) {
  expect_refused<Second>(Order<Status>{}, "list it in removed_fields");
  expect_refused<Second>(Narrowed{}, "declare the former structs as they were stored");
}

TEST(SchemaTest, AnyClassWithFieldsCanBeStored) {
  EXPECT_EQ(upgraded<Derived>(Listed{1, 2}).own, 2);
  EXPECT_EQ(upgraded<WithArray>(Listed{1, 2}).two[1], 2);
  EXPECT_EQ(upgraded<WithBits>(Listed{1, 2}).cents, 1);
  EXPECT_EQ(upgraded<WithUnion>(Listed{1, 2}).b, 2);
}

TEST(SchemaTest, MigratesThroughEachVersionAndNeverBack) {
  EXPECT_EQ(upgraded<Third>(Item{150}).history, std::deque{1.5});
  EXPECT_EQ(upgraded<Third>(Second{2.5}).history, std::deque{2.5});
  EXPECT_EQ(upgraded<Third>(Third{{3.5}}).history, std::deque{3.5});
  EXPECT_TRUE(remote::printed(upgraded<WithMember>(Item{1})).starts_with("WithMember(1, 7, 0, 0"));
  expect_refused<Second>(Third{}, "Second has durable_version 2, but the stored state has 3");
  expect_refused<Item>(Second{}, "upgrade this host");
  expect_refused<Third>(Base{1, 2}, "migrate() would lose a stored field that Item lacks");
}

TEST(SchemaTest, AContainerMayBecomeItsSibling) {
  using Hashed = std::unordered_map<int, std::deque<std::chrono::seconds>>;
  using Ordered = std::map<int, std::vector<std::chrono::seconds>>;
  EXPECT_EQ(upgraded<Cart<Ordered>>(Cart<Hashed>{{{{256, {1s}}, {-1, {}}, {2, {}}}}}).items.at(0),
            (Ordered{{-1, {}}, {2, {}}, {256, {1s}}}));
  expect_refused<Cart<std::chrono::sys_seconds>>(Cart<std::chrono::seconds>{}, "another type");
  expect_refused<Cart<std::set<int>>>(Cart<std::vector<int>>{}, "another type");
}

TEST(SchemaTest, NamesTheFieldOfAStoredMessage) {
  const Signature& stored = schema_of<Base>().signature;
  EXPECT_TRUE(check_message(schema_of<Narrowed>(), stored).starts_with("Narrowed.cents was"));
  EXPECT_TRUE(check_message(schema_of<Item>(), stored).starts_with("the stored Item has"));
  EXPECT_NE(check_message(schema_of<Swapped>(), schema_of<Listed>().signature), "");
  EXPECT_EQ(check_message(schema_of<Discounted>(), schema_of<Item>().signature), "");
  Rebated message;
  const std::string bytes = remote::encoded(Discounted{1, 2}, nullptr, remote::Format::named);
  EXPECT_EQ(read_stored(bytes, message, schema_of<Rebated>()),
            "Rebated.discount was stored with another type");
}

}  // namespace
}  // namespace aspen::durable::test
