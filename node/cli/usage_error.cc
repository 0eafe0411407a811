#include "node/cli/usage_error.h"

#include <algorithm>

#include "node/base/nearest.h"
#include "node/base/text.h"

namespace aspen::cli {
namespace {

// The command that was meant, as far as it was understood.
struct Meant {
  const CLI::App* command;
  std::string name;  // "aspenctl member add"
};

Meant meant_by(const CLI::App& app) {
  Meant meant{&app, app.get_name()};
  while (!meant.command->get_subcommands().empty()) {
    meant.command = meant.command->get_subcommands().front();
    meant.name += " " + meant.command->get_name();
  }
  return meant;
}

std::vector<std::string> commands_below(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* command : app.get_subcommands({})) names.push_back(command->get_name());
  return names;
}

std::vector<std::string> flags_of(const CLI::App* command) {
  std::vector<std::string> names;
  for (; command != nullptr; command = command->get_parent()) {
    for (const CLI::Option* option : command->get_options()) {
      for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
    }
  }
  return names;
}

std::string guess(const std::string& word, const std::vector<std::string>& known) {
  const std::string meant = nearest(word, known);
  return meant.empty() ? "" : ", did you mean " + meant + "?";
}

// Whether the command takes keys and values, which may look like anything.
bool takes_any_text(const Meant& meant) {
  const std::string name = meant.command->get_name();
  return name == "put" || name == "get" || name == "del" || name == "watch" || name == "elect";
}

// Whether a key or value may have been taken for a flag.
bool looks_like_flags(const std::vector<std::string>& arguments,
                      const std::vector<std::string>& unused) {
  if (std::ranges::find(arguments, "--") != arguments.end()) return false;
  if (!unused.empty() && unused.front().starts_with('-')) return true;
  return std::ranges::any_of(arguments, [&arguments](const std::string& word) {
    const bool is_output = word == "-o" && &word != &arguments.back();
    const bool is_short = word.size() > 1 && word[0] == '-' && word[1] != '-';
    return is_short && !is_output;
  });
}

// About the first argument that nothing could use.
std::string about_unused(const Meant& meant, const std::string& word) {
  const auto below = commands_below(*meant.command);
  if (word.size() > 1 && word.front() == '-') {
    const std::string flag = word.substr(0, word.find('='));
    return "`" + meant.name + "` has no flag '" + flag + "'" + guess(flag, flags_of(meant.command));
  }
  if (!below.empty()) {
    return "`" + meant.name + "` has no command '" + word + "'" + guess(word, below) +
           "\navailable commands: " + join_list(below, ", ");
  }
  if (meant.command->get_name() == "lock") {
    return "unexpected argument '" + word + "': put the command after --, as in `" + meant.name +
           " NAME -- " + word + "`";
  }
  return "unexpected argument '" + word + "' for `" + meant.name +
         "`: quote arguments that contain spaces";
}

}  // namespace

std::string usage_error(const CLI::App& app, const CLI::Error& error,
                        const std::vector<std::string>& arguments) {
  // In `clustre status` the second word is a command too, but not the one that was meant.
  const Meant meant = app.remaining_size() > 0 && !app.remaining().front().starts_with('-') &&
                              app.remaining().front() == arguments.front()
                          ? Meant{&app, app.get_name()}
                          : meant_by(app);
  std::vector<std::string> unused = app.remaining(true);
  std::erase(unused, "--");
  const auto below = commands_below(*meant.command);
  std::string text = error.what();
  if (!unused.empty()) {
    text = about_unused(meant, unused.front());
  } else if (!below.empty()) {
    text = "`" + meant.name + "` needs a command: " + join_list(below, ", ");
  }
  if (takes_any_text(meant) && looks_like_flags(arguments, unused)) {
    text +=
        "\nput -- before a key or value that looks like a flag, as in `" + meant.name + " -- -1`";
  }
  std::erase(text, '\0');  // of an escaped "++"
  return "aspenctl: " + text + "\nsee `" + meant.name + " --help`\n";
}

}  // namespace aspen::cli
