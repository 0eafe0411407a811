#include "node/cli/core/password.h"

#include <unistd.h>

#include <fstream>
#include <iostream>

#include "node/base/written_text.h"

namespace aspen::cli {

Password read_password(const std::string& path) {
  constexpr std::size_t line_bytes_max = 1024;
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& in = path == "-" ? std::cin : file;
  if (!in) return tl::unexpected("cannot read " + path);
  std::string line;
  for (char c = 0; line.size() < line_bytes_max && in.get(c) && c != '\n';) line.push_back(c);
  const Result<std::string> password = decode_written_text(line);
  if (!password) return tl::unexpected(path + ": " + password.error().what);
  if (password->empty()) return tl::unexpected(path + ": expected a password in the first line");
  return *password;
}

Password ask_password(const std::string& prompt, const std::string& otherwise) {
  if (::isatty(STDIN_FILENO) == 0) return tl::unexpected("a password is required: " + otherwise);
  const char* const typed = ::getpass(prompt.c_str());
  if (typed == nullptr || *typed == '\0')
    return tl::unexpected<std::string>("the password is empty");
  return typed;
}

}  // namespace aspen::cli
