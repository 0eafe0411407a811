// Drives a target without libFuzzer. It tries the inputs in the files and folders given (a *.hex
// file is a corpus, with one input a line); with --mutations also the target's seeds, and so many
// seeded mutations of them all. An input that breaks a law is written to a file, and the command
// that tries it again is printed.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/prng.h"
#include "tests/fuzz/mutation.h"
#include "tests/fuzz/target.h"
#include "tests/support/first_seed.h"

// Of the sanitizers; null without them.
extern "C" [[gnu::weak]] void __sanitizer_set_death_callback(void (*callback)());  // NOLINT

namespace {

struct Order {
  const aspen::fuzz::Target* target = nullptr;
  std::uint64_t mutations = 0;
  std::vector<std::string> inputs;  // those of the files
  bool sound = true;
};

std::string command;      // of this target, for the message
std::string broken_path;  // where an input goes that breaks a law
std::string current;      // the input that is tried

// Called by a signal or by a sanitizer, when only system calls are safe.
void save_current() {
  const int file = ::open(broken_path.c_str(), O_CREAT | O_TRUNC | O_WRONLY, 0644);
  if (file < 0 || ::write(file, current.data(), current.size()) < 0) return;
  ::close(file);
  for (const std::string* part : {&command, &broken_path}) {
    const std::string_view before = part == &command ? "\nTry it again: " : " ";
    if (::write(STDERR_FILENO, before.data(), before.size()) < 0) return;
    if (::write(STDERR_FILENO, part->data(), part->size()) < 0) return;
  }
  if (::write(STDERR_FILENO, "\n", 1) < 0) return;
}

void on_signal(int number) {
  save_current();
  std::signal(number, SIG_DFL);
  std::raise(number);
}

void watch() {
  if (__sanitizer_set_death_callback != nullptr) __sanitizer_set_death_callback(save_current);
  for (const int number : {SIGABRT, SIGSEGV, SIGFPE, SIGILL, SIGBUS}) {
    std::signal(number, on_signal);
  }
}

void attempt(const aspen::fuzz::Target& target, std::string input) {
  current = std::move(input);
  // Memory of exactly its size, so that a sanitizer sees a read behind it.
  const std::vector<char> exact(current.begin(), current.end());
  target({exact.data(), exact.size()});
}

bool read_corpus(std::istream& in, std::vector<std::string>& inputs) {
  for (std::string line; std::getline(in, line);) {
    if (line.size() % 2 != 0) return false;
    std::string& input = inputs.emplace_back();
    for (const char* at = line.data(); at != line.data() + line.size(); at += 2) {
      unsigned char byte = 0;
      if (std::from_chars(at, at + 2, byte, 16).ptr != at + 2) return false;
      input.push_back(static_cast<char>(byte));
    }
  }
  return true;
}

bool read_file(const std::filesystem::path& path, std::vector<std::string>& inputs) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return false;
  if (path.extension() == ".hex") return read_corpus(in, inputs);
  inputs.emplace_back(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  return true;
}

bool read_inputs(const std::filesystem::path& path, std::vector<std::string>& inputs) {
  if (!std::filesystem::is_directory(path)) return read_file(path, inputs);
  std::vector<std::filesystem::path> paths;
  for (const auto& entry : std::filesystem::directory_iterator(path)) paths.push_back(entry.path());
  std::ranges::sort(paths);
  return std::ranges::all_of(paths,
                             [&inputs](const auto& each) { return read_file(each, inputs); });
}

Order read_order(const std::vector<std::string>& words) {
  Order order;
  order.target = aspen::fuzz::find_target(words.empty() ? "" : words[0]);
  order.sound = order.target != nullptr;
  if (!order.sound) std::fprintf(stderr, "targets:%s\n", aspen::fuzz::target_names().c_str());
  for (std::size_t i = 1; i < words.size() && order.sound; ++i) {
    if (words[i] != "--mutations") {
      order.sound = read_inputs(words[i], order.inputs);
      if (!order.sound) std::fprintf(stderr, "%s cannot be read\n", words[i].c_str());
      continue;
    }
    const std::string count = ++i < words.size() ? words[i] : "";
    const char* const end = count.data() + count.size();
    const auto [stop, error] = std::from_chars(count.data(), end, order.mutations);
    order.sound = error == std::errc() && stop == end;
    if (!order.sound) std::fprintf(stderr, "--mutations takes a number\n");
  }
  return order;
}

}  // namespace

int main(int count, char** arguments) {
  Order order = read_order({arguments + 1, arguments + count});
  if (!order.sound) {
    std::fprintf(stderr, "usage: %s TARGET [--mutations N] [FILE|FOLDER]...\n", arguments[0]);
    return 2;
  }
  command = std::string(arguments[0]) + " " + order.target->name;
  broken_path = std::string(arguments[0]) + "." + order.target->name + ".broken";
  watch();
  const std::size_t kept = order.inputs.size();
  if (order.mutations > 0) {
    for (std::string& seed : order.target->seeds()) order.inputs.push_back(std::move(seed));
  }
  order.target->warm_up();
  for (const std::string& input : order.inputs) attempt(*order.target, input);
  aspen::Prng prng(aspen::support::first_seed());
  for (std::uint64_t i = 0; i < order.mutations; ++i) {
    attempt(*order.target, aspen::fuzz::mutated(prng, order.inputs));
  }
  std::printf("%zu kept inputs, %zu seeds, %llu mutations\n", kept, order.inputs.size() - kept,
              static_cast<unsigned long long>(order.mutations));
  return 0;
}
