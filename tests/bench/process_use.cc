#include "tests/bench/process_use.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "node/platform/prometheus/process_stat.h"

namespace aspen::bench {
namespace {

// The sum of both numbers in the lines "voluntary_ctxt_switches: N" and "nonvoluntary_...".
double switches_of(const std::filesystem::path& status) {
  std::ifstream in(status);
  double sum = 0;
  for (std::string line; std::getline(in, line);) {
    if (line.find("voluntary_ctxt_switches:") == std::string::npos) continue;
    sum += std::strtod(line.c_str() + line.find(':') + 1, nullptr);
  }
  return sum;
}

// `address`: 127.0.0.1:PORT.
std::string page_of(const std::string& address, const std::string& path) {
  const std::size_t colon = address.rfind(':');
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<std::uint16_t>(std::atoi(address.c_str() + colon + 1)));
  ::inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr);
  const int file = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string page;
  if (::connect(file, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) == 0) {
    const std::string request = "GET " + path + " HTTP/1.0\r\nHost: " + address + "\r\n\r\n";
    ssize_t bytes = ::send(file, request.data(), request.size(), MSG_NOSIGNAL);
    for (std::array<char, 16384> space; bytes > 0;) {
      bytes = ::recv(file, space.data(), space.size(), 0);
      if (bytes > 0) page.append(space.data(), static_cast<std::size_t>(bytes));
    }
  }
  ::close(file);
  return page;
}

}  // namespace

Use use_of(pid_t process) {
  const std::string folder = "/proc/" + std::to_string(process);
  Use use;
  const auto stat = platform::read_process_stat(folder + "/stat");
  if (stat) use.cpu_seconds = stat->cpu_seconds;
  // Threads that have ended take their count along; those of servers stay.
  std::error_code gone;
  for (const auto& thread : std::filesystem::directory_iterator(folder + "/task", gone)) {
    use.switches += switches_of(thread.path() / "status");
  }
  return use;
}

double metric_of(const std::string& address, std::string_view name) {
  const std::string page = page_of(address, "/metrics");
  const std::string line = "\n" + std::string(name) + " ";
  const std::size_t at = page.find(line);
  return at == std::string::npos ? 0 : std::strtod(page.c_str() + at + line.size(), nullptr);
}

}  // namespace aspen::bench
