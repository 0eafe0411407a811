// A counter in a child process. The two nodes are connected by a custom stream: the parent uses one
// end of a socket pair, and the child uses its standard input and output.
//
// prints: 42
#include <aspen/remote.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <semaphore>
#include <string>

struct Add { int by; };
struct Sum { using Reply = int; };

struct Counter : aspen::Actor<Counter, Add, Sum> {
  int sum = 0;
  void on(Add add) { sum += add.by; }
  int on(Sum) { return sum; }
};

const std::string secret = "the shared secret of both nodes";

// Runs in the child until the connection closes.
void serve() {
  std::counting_semaphore<> over(0);
  const auto node = aspen::TcpNode::start({.name = "child", .secret = secret, .node = {
      .on_event = [&over](const aspen::NodeEvent& event) {
        using Of = aspen::NodeEvent::Kind;
        if (event.kind == Of::disconnected || event.kind == Of::refused) over.release();
      }}}).value();
  node->expose("counter", node->system().spawn<Counter>().value());
  node->accept(aspen::take_standard_streams());
  over.acquire();
}

// Starts this program as a child process and returns the parent's end of the stream.
int start_child(const char* program) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return -1;
  if (fork() == 0) {
    dup2(ends[1], STDIN_FILENO);
    dup2(ends[1], STDOUT_FILENO);
    execl(program, program, "serve", nullptr);
    _exit(127);
  }
  close(ends[1]);
  return ends[0];
}

void count(int stream) {
  const auto node = aspen::TcpNode::start({.name = "parent", .secret = secret}).value();
  node->connect(stream);
  const auto counter = node->find<aspen::ProtocolOf<Counter>>("counter").value();
  counter.tell(Add{42});
  std::printf("%d\n", node->system().ask(counter, Sum{}).value());
}

int main(int argc, char** argv) {
  argc > 1 ? serve() : count(start_child(argv[0]));
}
