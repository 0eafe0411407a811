// aspen-test-service HOST:PORT serves gRPC's test service there until it is ended.
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "tests/api/grpc_interop/test_server.h"

int main(int count, char** arguments) {
  if (count != 2) {
    std::fputs("usage: aspen-test-service HOST:PORT\n", stderr);
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  const aspen::net::interop::TestServer server(arguments[1]);
  while (true) ::pause();
}
