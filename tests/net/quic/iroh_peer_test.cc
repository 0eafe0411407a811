// Our endpoint beside a real one of another make: ASPEN_IROH_PEER names a program around an iroh
// endpoint that dials and listens, and echoes frames. Skipped without it.
#include <arpa/inet.h>
#include <signal.h>

#include <cstdlib>
#include <deque>

#include "tests/net/quic/quic_node.h"
#include "tests/support/child_process.h"
#include "tests/support/ports.h"
#include "tests/support/temporary_folder.h"

namespace aspen::net::quic {
namespace {

using std::chrono::milliseconds;

constexpr const char* protocol = "aspen-link/1";
const std::string iroh_key(64, '1');
constexpr int key_refused = 3;  // an exit status of the program

// Sends back what comes on each stream that the other side opens, to its last byte.
class Echo {
 public:
  explicit Echo(QuicNode& node) : node_(node) {}

  void turn() {
    for (auto& stream : std::exchange(node_.accepted, {})) {
      streams_.push_back({std::move(stream), {}, false});
    }
    std::erase_if(streams_, [](Echoed& each) {
      each.ended = each.ended || drain(*each.stream, each.waiting).code != Code::ok;
      std::string_view rest = each.waiting;
      const bool broken = !rest.empty() && !send(*each.stream, rest);
      each.waiting.erase(0, each.waiting.size() - rest.size());
      return broken || (each.ended && each.waiting.empty());
    });
  }

 private:
  struct Echoed {
    std::unique_ptr<Stream> stream;
    std::string waiting;
    bool ended = false;
  };
  QuicNode& node_;
  std::deque<Echoed> streams_;
};

class IrohPeer : public testing::Test {
 protected:
  void SetUp() override {
    const char* named = std::getenv("ASPEN_IROH_PEER");
    if (named == nullptr || *named == '\0') GTEST_SKIP() << "ASPEN_IROH_PEER names no program";
    program = named;
    const support::Ended told = support::run_to_end({program, "id", "--key", iroh_key});
    ASSERT_EQ(told.status, 0) << told.output;
    iroh_id = told.output.substr(0, 64);
  }
  // Serves `ours` until the program ends; gives its exit status.
  int serve_until_end(pid_t child) {
    Echo echo(ours);
    std::optional<int> status;
    EXPECT_TRUE(run_until({&ours}, [&] {
      echo.turn();
      status = support::wait_for_end(child, milliseconds(0));
      return status.has_value();
    }));
    return status.value_or(-1);
  }
  int dialled_with(const std::string& id, const std::vector<std::string>& load) {
    std::vector<std::string> words{program, "dial",  "--to",   address,  "--id",
                                   id,      "--key", iroh_key, "--alpn", protocol};
    words.insert(words.end(), load.begin(), load.end());
    return serve_until_end(support::start({words, folder.path() + "/log"}));
  }

  std::string program;
  std::string iroh_id;
  support::TemporaryFolder folder;
  QuicNode ours{1};
  const std::string address = ours.listen();
};

TEST_F(IrohPeer, DialsUsWithManyStreamsInOneConnection) {
  const std::string id = to_hex(ours.key.public_key());
  EXPECT_EQ(dialled_with(id, {"--streams", "20", "--bytes", "100000"}), 0);
  EXPECT_EQ(dialled_with(id, {"--calls", "2000", "--in-flight", "16"}), 0);
  EXPECT_EQ(dialled_with(id, {"--calls", "2000", "--in-flight", "16", "--style", "each"}), 0);
}

TEST_F(IrohPeer, RefusesUsIfOurKeyIsAnother) {
  EXPECT_EQ(dialled_with(to_hex(QuicNode(9).key.public_key()), {"--streams", "1"}), key_refused);
}

TEST_F(IrohPeer, IsDialledAndRefusedIfItsKeyIsAnother) {
  const std::uint16_t port = support::free_port();
  const pid_t child = support::start({{program, "listen", "--port", std::to_string(port), "--key",
                                       iroh_key, "--alpn", protocol, "--run-for", "60"},
                                      folder.path() + "/log"});
  const std::string there = "127.0.0.1:" + std::to_string(port);
  std::string frame(100'000, 'x');
  const std::uint32_t size = htonl(static_cast<std::uint32_t>(frame.size()));
  frame.insert(0, reinterpret_cast<const char*>(&size), sizeof(size));
  // Until it listens, nobody is there.
  std::unique_ptr<Stream> stream;
  std::string received;
  std::string_view rest;
  EXPECT_TRUE(run_until({&ours}, [&] {
    if (stream == nullptr) {
      stream = ours.dial(iroh_id + "@" + there);
      rest = frame;
      received.clear();
    }
    if (!send(*stream, rest) || drain(*stream, received).code != Code::ok) stream.reset();
    return received.size() == frame.size();
  }));
  EXPECT_TRUE(received == frame);
  stream = ours.dial(to_hex(ours.key.public_key()) + "@" + there);
  Error error;
  EXPECT_TRUE(run_until({&ours}, [&] {
    error = drain(*stream, received);
    return error.code != Code::ok;
  }));
  EXPECT_EQ(error.code, Code::unauthenticated);
  stream.reset();
  ::kill(child, SIGTERM);
  support::wait_for_end(child);
}

}  // namespace
}  // namespace aspen::net::quic
