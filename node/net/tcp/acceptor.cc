#include "node/net/tcp/acceptor.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "node/base/assert.h"
#include "node/net/tcp/bound_socket.h"

namespace aspen::net::tcp {

namespace {

constexpr int turned_away_in_a_row_max = 64;

File spare_file() {
  return File(::open("/dev/null", O_RDONLY | O_CLOEXEC));
}

}  // namespace

Acceptor::Acceptor(File listening, Admission* admission)
    : listening_(std::move(listening)), spare_(spare_file()), admission_(admission) {
  ASPEN_ASSERT(listening_.open());
}

std::optional<Connection> Acceptor::next() noexcept {
  for (int i = 0; i < turned_away_in_a_row_max; ++i) {
    Connection one;
    one.peer.size_bytes = sizeof(one.peer.storage);
    one.file.reset(::accept4(listening_.get(), one.peer.get(), &one.peer.size_bytes,
                             SOCK_NONBLOCK | SOCK_CLOEXEC));
    // Who has hung up already, or was cut off on the way, hides nobody behind it.
    if (!one.file.open() && (errno == ECONNABORTED || errno == EINTR || errno == EPROTO)) continue;
    const bool out_of_files = !one.file.open() && (errno == EMFILE || errno == ENFILE);
    if (!one.file.open() && !out_of_files) return std::nullopt;
    if (out_of_files && !shed()) return std::nullopt;
    if (!out_of_files && (admission_ == nullptr || admission_->admits(one.file.get()))) return one;
    if (admission_ != nullptr) admission_->turned_away();
  }
  return std::nullopt;
}

// Accepted sockets inherit the options. A unix socket ignores them. TCP_USER_TIMEOUT is not
// among them, because it also drops a live client that reads slowly.
void Acceptor::detect_dead_clients() noexcept {
  const int on = 1;
  static_cast<void>(::setsockopt(file(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on)));
  const std::pair<int, int> options[] = {
      {TCP_KEEPIDLE, 60}, {TCP_KEEPINTVL, 10}, {TCP_KEEPCNT, 2}, {TCP_NODELAY, on}};
  for (const auto& [option, value] : options) {
    static_cast<void>(::setsockopt(file(), IPPROTO_TCP, option, &value, sizeof(value)));
  }
}

// False if there was nobody to turn away.
bool Acceptor::shed() noexcept {
  spare_.reset();
  File turned_away(::accept4(listening_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const bool found = turned_away.open();
  turned_away.reset();
  spare_ = spare_file();
  return found;
}

Result<std::vector<Acceptor>> listen_at(const HostPort& address, Admission* admission) {
  Result<std::vector<File>> bound = bind_at(address, SocketKind::stream);
  if (!bound) return tl::unexpected(bound.error());
  std::vector<Acceptor> acceptors;
  for (File& file : *bound) acceptors.emplace_back(std::move(file), admission);
  return acceptors;
}

Result<Acceptor> listen_at_path(const std::string& path, Admission* admission, SocketUsers users) {
  const auto failed = [] {
    return fail(Code::unavailable, "listen: cannot create the socket",
                static_cast<std::uint64_t>(errno));
  };
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof(address.sun_path)) errno = ENAMETOOLONG;
  if (path.size() >= sizeof(address.sun_path)) return failed();
  std::copy(path.begin(), path.end(), address.sun_path);
  struct stat left {};
  if (::lstat(path.c_str(), &left) == 0 && S_ISSOCK(left.st_mode)) ::unlink(path.c_str());
  File file(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  // The mode of the socket becomes that of the file, so that nobody slips in before a chmod.
  if (!file.open() ||
      (users == SocketUsers::owner && ::fchmod(file.get(), S_IRUSR | S_IWUSR) != 0) ||
      ::bind(file.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::listen(file.get(), listen_backlog) != 0) {
    return failed();
  }
  return Acceptor(std::move(file), admission);
}

}  // namespace aspen::net::tcp
