#include <array>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "node/cli/coordination/lease.h"
#include "node/cli/grammar.h"
#include "node/cli/kv/txn_syntax.h"

namespace aspen::cli {
namespace {

// Above any server's request limit. It stops an endless input before memory runs out.
constexpr std::size_t input_bytes_max = std::size_t{64} << 20U;

using Input = tl::expected<std::string, std::string>;

Input read_all(std::istream& in, const std::string& name) {
  std::string text;
  std::array<char, 65536> buffer{};
  while (in && text.size() <= input_bytes_max) {
    in.read(buffer.data(), buffer.size());
    text.append(buffer.data(), static_cast<std::size_t>(in.gcount()));
  }
  if (in.bad()) return tl::unexpected(name + ": " + std::generic_category().message(errno));
  if (text.size() > input_bytes_max) return tl::unexpected(name + " is larger than 64 MiB");
  return text;
}

Input read_stdin(const Parsed& parsed) {
  return parsed.input == nullptr ? Input("") : read_all(*parsed.input, "stdin");
}

Input read_value(const Parsed& parsed, const CLI::Option& file_option) {
  if (file_option.count() == 0) {
    // An unset shell variable must not overwrite a key with nothing.
    Input value = parsed.input_is_terminal ? Input("") : read_stdin(parsed);
    if (!value || !value->empty()) return value;
    return tl::unexpected<std::string>(
        "value is required: give it as an argument, on stdin or with --value-file");
  }
  if (parsed.file == "-") return read_stdin(parsed);
  const std::string name = "--value-file " + parsed.file;
  std::ifstream file(parsed.file, std::ios::binary);
  if (!file) return tl::unexpected(name + ": " + std::generic_category().message(errno));
  return read_all(file, name);
}

Extent extent_of(const Parsed& parsed) {
  return parsed.prefix ? Extent::prefix : Extent::one_key;
}

void add_get_command(CLI::App& app, Parsed& parsed) {
  auto* command = app.add_subcommand("get", "read a key, or all keys with a prefix");
  command->add_option("key", parsed.get.key, "key to read")->required();
  auto* prefix = command->add_flag("--prefix", parsed.prefix, "read all keys with this prefix");
  auto* keys_only = command->add_flag("--keys-only", parsed.keys_only, "omit the values");
  auto* lines = command->add_flag("--print-value-only")
                    ->description("print only the values, one per line")
                    ->excludes(keys_only);
  auto* raw = command->add_flag("--raw")
                  ->description("print the value's exact bytes; fail if the key is absent")
                  ->excludes(keys_only, prefix, lines);
  command->add_flag("--serializable", parsed.serializable,
                    "read from the endpoint's local state, which may be stale");
  command->add_option("--limit", parsed.get.limit, "maximum number of keys to return")
      ->check(CLI::NonNegativeNumber);
  command->add_option("--rev", parsed.get.revision, "read at this revision")
      ->check(CLI::NonNegativeNumber);
  command->callback([&parsed, lines, raw] {
    parsed.get.extent = extent_of(parsed);
    if (parsed.keys_only) parsed.get.values = Values::keys_only;
    if (lines->as<bool>()) parsed.get.values = Values::lines;
    if (raw->as<bool>()) parsed.get.values = Values::raw;
    if ((lines->as<bool>() || raw->as<bool>()) && parsed.flags.format == "json") {
      parsed.read_input = [] { return "--raw and --print-value-only exclude -o json"; };
    }
    parsed.get.reading = parsed.serializable ? Reading::serializable : Reading::linearizable;
    parsed.command =
        with_client(parsed, [&parsed](client::Client& client) { return get(client, parsed.get); });
  });
}

void add_put_command(CLI::App& app, Parsed& parsed) {
  auto* command = app.add_subcommand("put", "write a key");
  command->add_option("key", parsed.key, "key to write")->required();
  auto* value = command->add_option("value", parsed.value, "value to write (default: stdin)");
  auto* file =
      command->add_option("--value-file", parsed.file, "read the value from this file; - is stdin")
          ->excludes(value);
  command->add_option("--lease", parsed.lease, "attach the key to this lease")
      ->check(what_is_wrong_with_lease);
  command->callback([&parsed, value, file] {
    parsed.read_input = [&parsed, value, file] {
      Input read = value->count() > 0 ? parsed.value : read_value(parsed, *file);
      if (read) parsed.value = std::move(*read);
      return read ? std::string() : read.error();
    };
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return put(client, parsed.key, parsed.value, parse_lease(parsed.lease).value_or(0));
    });
  });
}

void add_del_command(CLI::App& app, Parsed& parsed) {
  auto* command = app.add_subcommand("del", "delete a key, or all keys with a prefix");
  auto* key = command->add_option("key", parsed.key, "key to delete");
  auto* prefix = command->add_flag("--prefix", parsed.prefix, "delete all keys with this prefix");
  auto* all = command->add_flag("--all")->description("delete every key")->excludes(key, prefix);
  command->callback([&parsed, all] {
    if (all->as<bool>()) {
      parsed.prefix = true;
    } else if (parsed.key.empty()) {
      // An unset shell variable must not delete every key.
      parsed.read_input = [] { return "key is required: to delete every key, use `del --all`"; };
    }
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return del(client, parsed.key, extent_of(parsed));
    });
  });
}

void add_txn_command(CLI::App& app, Parsed& parsed) {
  app.add_subcommand("txn", "run a transaction from stdin, in etcdctl's syntax")
      ->callback([&parsed] {
        parsed.read_input = [&parsed] {
          auto txn = read_stdin(parsed).and_then(parse_txn);
          if (txn) parsed.txn = std::move(*txn);
          return txn ? std::string() : txn.error();
        };
        parsed.command = with_client(
            parsed, [&parsed](client::Client& client) { return txn(client, parsed.txn); });
      });
}

}  // namespace

void add_kv_commands(CLI::App& app, Parsed& parsed) {
  add_get_command(app, parsed);
  add_put_command(app, parsed);
  add_del_command(app, parsed);
  add_txn_command(app, parsed);
  auto* compaction = app.add_subcommand("compact", "discard the history before a revision");
  compaction->alias("compaction");  // etcdctl's name
  compaction->add_option("revision", parsed.compact_revision, "the oldest revision to keep")
      ->required()
      ->check(CLI::PositiveNumber);
  auto* physical =
      compaction->add_flag("--physical")->description("wait until the history is deleted");
  set_client_command(*compaction, parsed, [&parsed, physical](client::Client& client) {
    etcdserverpb::CompactionRequest request;
    request.set_revision(parsed.compact_revision);
    request.set_physical(physical->as<bool>());
    return compact(client, request);
  });
}

}  // namespace aspen::cli
