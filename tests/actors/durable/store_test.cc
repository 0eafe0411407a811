// The contract of a store, against the embedded one or, if ASPEN_STORE names endpoints, against a
// cluster (processes_test.py). Then what is special to each.
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "node/actors/embedded/embedded_store.h"
#include "node/actors/runtime/thread_system.h"
#include "node/actors/store_client/etcd_messages.h"
#include "node/actors/store_client/store_client.h"
#include "node/base/prng.h"
#include "tests/support/code_of.h"
#include "tests/support/loopback.h"
#include "tests/support/ports.h"
#include "tests/support/temporary_folder.h"

namespace aspen::store {
namespace {

using namespace std::chrono_literals;
using support::code_of;

class EmbeddedTest : public testing::Test {
 protected:
  Result<StoreRef> reopen(std::size_t quota_bytes = 1 << 30) {
    system.emplace();
    const Result<StoreRef> opened = storage::open_store(*system, {folder.path(), quota_bytes});
    store = opened.value_or(StoreRef());
    return opened;
  }
  void SetUp() override { reopen().value(); }
  template <class M>
  auto ask(M message) {
    return system->ask(store, std::move(message), 60s);
  }
  std::string value_of(const std::string& key) {
    const Range range = ask(Get{key}).value();
    return range.items.empty() ? "missing" : range.items[0].value;
  }
  [[nodiscard]] std::string journal() const { return std::string(folder.path()) + "/journal"; }
  void damage(const std::string& text) {
    system.reset();
    std::fstream file(journal(), std::ios::in | std::ios::out | std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(file), {});
    file.seekp(static_cast<std::streamoff>(bytes.find(text))).put('?');
  }

  support::TemporaryFolder folder;
  std::optional<actor::ThreadSystem> system;
  StoreRef store;
};

class StoreTest : public EmbeddedTest {
 protected:
  void SetUp() override {
    const char* const endpoint = std::getenv("ASPEN_STORE");
    if (endpoint == nullptr) return EmbeddedTest::SetUp();
    store = net::connect_store(system.emplace(), {.endpoints = {endpoint}, .timeout = 30s}).value();
  }
};

TEST_F(StoreTest, ReadsWritesAndDeletesRanges) {
  const Revision first = ask(Put{"r/a", "1"}).value();
  ask(Put{"r/b", std::string(1'000'000, '\0')}).value();
  const Revision last = ask(Put{"r/a", "2"}).value();
  const Range page = ask(Get{"r/", prefix_end("r/"), 1}).value();
  ASSERT_EQ(page.items.size(), 1U);
  EXPECT_TRUE(page.more);
  const KeyValue& item = page.items[0];
  EXPECT_EQ(std::tie(item.value, item.create_revision, item.mod_revision, item.version),
            std::tuple("2", first, last, 2));
  EXPECT_EQ(value_of("r/b").size(), 1'000'000U);
  EXPECT_EQ(ask(Delete{"r/", prefix_end("r/")}).value(), last + 1);
  EXPECT_EQ(value_of("r/b"), "missing");
}

TEST_F(StoreTest, TransactionsCompareAndBranch) {
  using enum Compare::Target;
  using enum Compare::Relation;
  const Revision at = ask(Put{"t", "m"}).value();
  const auto holds = [this](const Compare& one) { return ask(Txn{{one}}).value().succeeded; };
  EXPECT_TRUE(holds({"t", mod_revision, at}) && holds({"t", create_revision, at}));
  EXPECT_TRUE(holds({"t", version, 2, {}, less}) && holds({"t", lease, 1, {}, not_equal}));
  EXPECT_TRUE(holds({"t", value, 0, "a", greater}) && holds({"none", version, 0}));
  EXPECT_FALSE(holds({"none", value, 0, ""}) || holds({"t", version, 2}));
  const Txn swap{{{"t", mod_revision, at}}, {Put{"t", "n"}}, {Get{"none"}, Get{"t"}}};
  EXPECT_TRUE(ask(swap).value().succeeded);
  EXPECT_EQ(ask(swap).value().ranges.at(1).items.at(0).value, "n");
}

TEST_F(StoreTest, RefusesBadRequests) {
  EXPECT_EQ(code_of(ask(Put{"", "x"})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask(Put{"k", std::string(1'600'000, 'x')})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask(Put{"k", std::string(5'000'000, 'x')})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask(Txn{.then = {Put{"k", ""}, Delete{"a", "z"}}})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask(Txn{.then = std::vector<Operation>(129, Get{"k"})})),
            Code::invalid_argument);
  EXPECT_EQ(code_of(ask(Put{"k", "x", 12345})), Code::not_found);
  EXPECT_EQ(code_of(ask(Grant{0s})), Code::invalid_argument);
  EXPECT_EQ(code_of(ask(Watch{"k"})), Code::invalid_argument);
}

TEST_F(StoreTest, ALeaseTakesItsKeysAlongAndAWatchSeesIt) {
  const LeaseId revoked = ask(Grant{600s}).value().id;
  const Revision start = ask(Put{"w/a", "1", revoked}).value();
  EXPECT_TRUE(ask(Renew{revoked}));
  const Changes quiet = ask(Watch{"w/", "w0", start, 200ms}).value();
  EXPECT_TRUE(quiet.events.empty());
  EXPECT_TRUE(ask(Revoke{revoked}));
  EXPECT_EQ(code_of(ask(Renew{revoked})), Code::not_found);
  ask(Put{"w/b", "2", ask(Grant{3s}).value().id}).value();
  std::string seen;
  for (Revision after = quiet.revision; seen.size() < 12;) {
    const Changes changes = ask(Watch{"w/", "w0", after, 30s}).value();
    ASSERT_FALSE(changes.events.empty());
    for (const Event& event : changes.events) seen += (event.deleted ? "-" : "+") + event.item.key;
    after = changes.revision;
  }
  EXPECT_EQ(seen, "-w/a+w/b-w/b");
}

TEST_F(EmbeddedTest, KeepsKeysAndRevisionsButNotLeases) {
  ask(Put{"leased", "x", ask(Grant{600s}).value().id}).value();
  for (int i = 0; i < 20; ++i) ask(Put{"big", std::string(1'000'000, 'x')}).value();
  const Revision last = ask(Put{"k", "v"}).value();
  EXPECT_EQ(code_of(ask(Watch{"k", "", 1})), Code::compacted);
  EXPECT_EQ(code_of(storage::open_store(*system, {folder.path()})), Code::unavailable);
  reopen().value();
  EXPECT_LT(std::filesystem::file_size(journal()), 10'000'000U);
  EXPECT_EQ(ask(Get{"k"}).value().items.at(0).mod_revision, last);
  EXPECT_EQ(ask(Get{"big"}).value().items.at(0).version, 20);
  EXPECT_EQ(value_of("leased"), "missing");
}

TEST_F(EmbeddedTest, DropsATornWriteAndReportsDamage) {
  ask(Put{"a", "first"}).value();
  ask(Put{"b", "second"}).value();
  damage("second");
  reopen().value();
  EXPECT_EQ(value_of("a") + value_of("b"), "firstmissing");
  ask(Put{"c", "third"}).value();
  damage("first");
  EXPECT_EQ(code_of(reopen()), Code::corrupt);
}

TEST_F(EmbeddedTest, RefusesPutsWhenFullAndLosesNothing) {
  reopen(600'000).value();
  ask(Put{"a", "kept"}).value();
  EXPECT_EQ(code_of(ask(Put{"b", std::string(700'000, 'x')})), Code::no_space);
  rlimit usual{};
  ::getrlimit(RLIMIT_FSIZE, &usual);
  const rlimit tight{std::filesystem::file_size(journal()), usual.rlim_max};
  std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &tight);
  const auto beyond_the_disk = ask(Put{"b", std::string(500'000, 'x')});
  const auto deleted = ask(Delete{"none"});
  ::setrlimit(RLIMIT_FSIZE, &usual);
  EXPECT_EQ(code_of(beyond_the_disk), Code::no_space);
  EXPECT_TRUE(deleted);
  ask(Put{"c", "too"}).value();
  reopen().value();
  EXPECT_EQ(value_of("a") + value_of("b") + value_of("c"), "keptmissingtoo");
}

TEST(StoreClientTest, RefusesBadOptions) {
  actor::ThreadSystem system;
  const auto code = [&](const net::StoreClientOptions& options) {
    return code_of(net::connect_store(system, options));
  };
  const std::vector<std::string> one{"127.0.0.1:1"};  // never dialled: there is no request
  EXPECT_EQ(code({}), Code::invalid_argument);
  EXPECT_EQ(code({.endpoints = {"no port"}}), Code::invalid_argument);
  EXPECT_EQ(code({.endpoints = {"https://127.0.0.1:1", "http://127.0.0.1:2"}}),
            Code::invalid_argument);
  EXPECT_EQ(code({.endpoints = one, .password = "x"}), Code::invalid_argument);
  EXPECT_EQ(code({.endpoints = one, .ca = "/no/such/file"}), Code::not_found);
  EXPECT_EQ(code({.endpoints = one, .token_file = "/no/such/file"}), Code::not_found);
}

TEST(StoreClientTest, AnEndpointWithoutASchemeUsesTlsBesideHttps) {
  const std::uint16_t port = support::free_port();
  const sockaddr_in address = support::on_loopback(port);
  pollfd server{::socket(AF_INET, SOCK_STREAM, 0), POLLIN, 0};
  ASSERT_EQ(::bind(server.fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(server.fd, 1), 0);
  actor::ThreadSystem system;
  const std::string bare = "127.0.0.1:" + std::to_string(port);
  const StoreRef store =
      net::connect_store(system, {.endpoints = {bare, "https://" + bare}, .timeout = 30s}).value();
  EXPECT_FALSE(system.ask(store, Get{"k"}, 100ms));  // nobody answers, and the call goes on
  ASSERT_EQ(::poll(&server, 1, 60'000), 1);
  const int connection = ::accept(server.fd, nullptr, nullptr);
  char first = 0;
  EXPECT_EQ(::read(connection, &first, 1), 1);
  EXPECT_EQ(first, '\x16') << "a TLS handshake record";
  ::close(connection);
  ::close(server.fd);
}

TEST(StoreClientTest, ARandomReplyIsAnErrorOrHasTheRangesThatWereAskedFor) {
  Prng prng(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string reply(prng.below(12), '\0');
    for (char& byte : reply) byte = "\x00\x01\x02\x0a\x10\x1a\x5a\xff"[prng.below(8)];
    const auto read = net::decode_response(Txn{.then = {Get{"k"}}}, reply);
    ASSERT_TRUE(!read || read->ranges.size() == 1);
  }
}

}  // namespace
}  // namespace aspen::store
