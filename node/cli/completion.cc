#include "node/cli/completion.h"

#include <utility>
#include <vector>

namespace aspen::cli {
namespace {

constexpr const char* bash_script = R"sh(# Load with: source <(aspenctl completion bash)
_aspenctl() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    COMPREPLY+=("${line%%:*}")
  done < <("${1/#\~/$HOME}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _aspenctl aspenctl
)sh";

constexpr const char* zsh_script = R"sh(#compdef aspenctl
# Load with: source <(aspenctl completion zsh)
_aspenctl() {
  local -a found
  found=(${(f)"$(${~words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  [[ $PREFIX == --*=* ]] && compset -P 1 '*='
  if (( $#found )); then _describe aspenctl found; else _files; fi
}
if [[ $funcstack[1] == _aspenctl ]]; then _aspenctl "$@"; else compdef _aspenctl aspenctl; fi
)sh";

using Candidates = std::vector<std::pair<std::string, std::string>>;

const CLI::App* command_named(const CLI::App* command, const std::string& word) {
  for (const CLI::App* below : command->get_subcommands({})) {
    if (below->get_name() == word) return below;
  }
  return command;
}

// CLI11 shows the values of IsMember only in the type's name, as in "TEXT:{table,json}".
Candidates choices_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  const std::size_t open = type.find('{');
  Candidates choices;
  if (open == std::string::npos) return choices;
  for (std::size_t at = open; type[at] != '}';) {
    const std::size_t end = type.find_first_of(",}", at + 1);
    if (end == std::string::npos) break;
    choices.emplace_back(type.substr(at + 1, end - at - 1), "");
    at = end;
  }
  return choices;
}

Candidates flag_candidates(const CLI::App* command) {
  Candidates flags;
  for (const CLI::App* level = command; level != nullptr; level = level->get_parent()) {
    for (const CLI::Option* option : level->get_options()) {
      if (option->get_lnames().empty()) continue;
      if (level != command && option == level->get_help_ptr()) continue;
      flags.emplace_back("--" + option->get_lnames().front(), option->get_description());
    }
  }
  return flags;
}

Candidates word_candidates(const CLI::App& command) {
  Candidates words;
  for (const CLI::App* below : command.get_subcommands({})) {
    words.emplace_back(below->get_name(), below->get_description());
  }
  for (const CLI::Option* option : command.get_options()) {
    if (!option->get_positional()) continue;
    for (auto& choice : choices_of(*option)) words.push_back(std::move(choice));
  }
  return words;
}

}  // namespace

const CLI::Option* flag_with_value(const CLI::App* command, const std::string& word) {
  for (; command != nullptr && word.starts_with('-'); command = command->get_parent()) {
    for (const CLI::Option* option : command->get_options()) {
      if (option->check_name(word)) return option->get_items_expected_max() > 0 ? option : nullptr;
    }
  }
  return nullptr;
}

std::string completion_script(const std::string& shell) {
  return shell == "bash" ? bash_script : zsh_script;
}

std::string complete(const CLI::App& app, std::span<const std::string> words) {
  if (words.empty()) return "";
  const CLI::App* command = &app;
  const CLI::Option* awaits_value = nullptr;
  for (const std::string& word : words.first(words.size() - 1)) {
    if (word == "--") return "";
    if (word == "=") continue;  // bash splits --flag=value into three words
    if (std::exchange(awaits_value, nullptr) != nullptr) continue;
    awaits_value = flag_with_value(command, word);
    command = command_named(command, word);
  }
  std::string typed = words.back();
  const std::size_t equals = typed.find('=');
  if (typed == "=") {
    typed.clear();
  } else if (awaits_value == nullptr && typed.starts_with("--") && equals != std::string::npos) {
    awaits_value = flag_with_value(command, typed.substr(0, equals));
    if (awaits_value == nullptr) return "";
    typed.erase(0, equals + 1);
  }
  Candidates all = typed.starts_with('-') ? flag_candidates(command) : word_candidates(*command);
  if (awaits_value != nullptr) all = choices_of(*awaits_value);
  std::string lines;
  for (const auto& [word, description] : all) {
    if (!word.starts_with(typed)) continue;
    lines.append(word).append(description.empty() ? "" : ":").append(description).append("\n");
  }
  return lines;
}

}  // namespace aspen::cli
