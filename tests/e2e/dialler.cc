#include "tests/e2e/dialler.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "tests/support/child_process.h"

namespace aspen::e2e {
namespace {

namespace fs = std::filesystem;

// The kernel's number of a socket; 0: there is none.
using Inode = std::uint64_t;

// Asks for this one socket. The table of all has thousands of lines on a host where tests ran.
Inode inode_of_tcp(std::uint16_t port, std::uint16_t to) {
  struct {
    nlmsghdr head{};
    inet_diag_req_v2 body{};
  } request;
  request.head.nlmsg_len = sizeof(request);
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = AF_INET;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = ~0U;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(port);
  id.idiag_dport = htons(to);
  id.idiag_src[0] = id.idiag_dst[0] = htonl(INADDR_LOOPBACK);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  std::array<char, 4096> space{};
  const int kernel = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  ssize_t got = ::send(kernel, &request, sizeof(request), 0);
  if (got > 0) got = ::recv(kernel, space.data(), space.size(), 0);
  ::close(kernel);
  nlmsghdr head{};
  inet_diag_msg answer{};
  if (got < static_cast<ssize_t>(NLMSG_HDRLEN + sizeof(answer))) return 0;
  std::memcpy(&head, space.data(), sizeof(head));
  std::memcpy(&answer, space.data() + NLMSG_HDRLEN, sizeof(answer));
  return head.nlmsg_type == SOCK_DIAG_BY_FAMILY ? answer.idiag_inode : 0;
}

// Kernels differ in how they are asked for one socket of UDP; of those there are few.
Inode inode_of_udp(std::uint16_t port, std::uint16_t to) {
  std::ifstream table("/proc/net/udp");
  std::string line;
  std::getline(table, line);
  const auto port_of = [](const std::string& address) {
    return std::stoul(address.substr(address.find(':') + 1), nullptr, 16);
  };
  while (std::getline(table, line)) {
    std::istringstream words(line);
    std::string number, from, target, state, queues, timer, retries, user, timeout, inode;
    words >> number >> from >> target >> state >> queues >> timer >> retries >> user >> timeout >>
        inode;
    if (port_of(from) == port && port_of(target) == to) return std::stoull(inode);
  }
  return 0;
}

bool holds(const fs::path& process, Inode inode) {
  const std::string name = "socket:[" + std::to_string(inode) + "]";
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(process / "fd", error)) {
    if (fs::read_symlink(entry.path(), error).string() == name) return true;
  }
  return false;
}

// Whether this process has started that one.
bool is_child(const fs::path& process) {
  const std::string stat = support::read_text(process / "stat");
  std::istringstream words(stat.substr(std::min(stat.size(), stat.rfind(')') + 1)));
  std::string state;
  pid_t parent = 0;
  words >> state >> parent;
  return parent == ::getpid();
}

}  // namespace

std::optional<std::size_t> dialler_of(int protocol, std::uint16_t port, std::uint16_t to) {
  const Inode inode = protocol == IPPROTO_TCP ? inode_of_tcp(port, to) : inode_of_udp(port, to);
  if (inode == 0) return std::nullopt;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator("/proc", error)) {
    const std::string pid = entry.path().filename();
    if (!std::all_of(pid.begin(), pid.end(), [](char c) { return c >= '0' && c <= '9'; })) continue;
    if (!is_child(entry.path()) || !holds(entry.path(), inode)) continue;
    const std::string words = support::read_text(entry.path() / "cmdline");
    const std::string flag = std::string(1, '\0') + "--name=n";
    const std::size_t at = words.find(flag);
    if (at == std::string::npos) return std::nullopt;
    std::size_t number = 0;
    std::from_chars(words.data() + at + flag.size(), words.data() + words.size(), number);
    if (number == 0) return std::nullopt;
    return number - 1;
  }
  return std::nullopt;
}

}  // namespace aspen::e2e
