#include "node/cli/core/control_socket.h"

#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "node/storage/data_directory/layout.h"

namespace aspen::cli {

client::Outcome<std::string> control_endpoint(const std::string& data_dir) {
  namespace fs = std::filesystem;
  const std::string socket = data_dir + "/" + data_directory::control_socket;
  const auto wrong = [&data_dir](const std::string& what) {
    return client::refused("--data-dir " + data_dir + ": " + what);
  };
  if (socket.size() >= sizeof(sockaddr_un::sun_path)) {
    return wrong(
        "the path is too long for a Unix socket: use a shorter symbolic link to the directory");
  }
  std::error_code failed;
  const auto directory = fs::status(data_dir, failed);
  if (directory.type() == fs::file_type::not_found) {
    return wrong("no such directory: check that the volume is mounted");
  }
  const std::string denied = "permission denied: run this command as the node's user";
  if (failed == std::errc::permission_denied) return wrong(denied);
  if (failed) return wrong(failed.message());
  if (!fs::is_directory(directory)) return wrong("not a directory");
  const auto found = fs::status(socket, failed);
  if (fs::is_socket(found) && ::access(socket.c_str(), W_OK) != 0) return wrong(denied);
  if (fs::is_socket(found)) return "unix:" + socket;
  if (failed == std::errc::permission_denied) return wrong(denied);
  if (found.type() != fs::file_type::not_found) return wrong("control.sock is not a socket");
  if (fs::exists(data_dir + "/member", failed)) {
    return wrong(
        "aspen-etcd has no control socket in its data directory: start it with "
        "ASPEN_CONTROL_DIR=DIR, and pass --data-dir DIR to this command");
  }
  if (fs::exists(data_dir + "/" + data_directory::identity_file, failed)) {
    return wrong("the node is not running: control.sock does not exist");
  }
  return wrong("not an Aspen data directory: check that the volume is mounted");
}

}  // namespace aspen::cli
