#include "node/actors/durable/admin.h"

#include <array>
#include <string_view>

#include "node/actors/durable/mail_type.h"

namespace aspen::durable {

namespace {

struct Sample {
  std::string_view name;
  std::string_view help;
  std::uint64_t value;
};

auto samples_of(const Metrics& of) {
  return std::to_array<Sample>({
      {"backlog", "Posts and due reminders in the store.", of.backlog},
      {"reminders", "Reminders in the store that are not due.", of.reminders},
      {"effects", "Effects in the store without a result.", of.effects},
      {"dead_letters", "Dead letters in the store.", of.dead_letters},
      {"shards", "Shards that this host owns.", of.host.shards},
      {"active_entities", "Entities in memory.", of.host.active_entities},
      {"active_bytes", "Estimated memory of the active entities.", of.host.active_bytes},
      {"activations_total", "Entities loaded from the store.", of.host.activations},
      {"commits_total", "Transactions committed.", of.host.commits},
      {"committed_bytes_total", "Keys and values committed.", of.host.committed_bytes},
      {"failed_attempts_total", "Failed posts, reminders and effects.", of.host.failed_attempts},
      {"leases_lost_total", "Leases lost, or given up after a restore.", of.host.leases_lost},
  });
}

std::string label_value(std::string_view text) {
  std::string escaped;
  for (const char each : text) {
    if (each == '\\' || each == '"' || each == '\n') escaped.push_back('\\');
    escaped.push_back(each == '\n' ? 'n' : each);
  }
  return escaped;
}

}  // namespace

Result<std::string> payload_of(const std::optional<std::string>& body, const Schema& schema) {
  const Result<Mail> mail = decode_mail(body.value_or(""));
  if (!mail) return fail(Code::failed_precondition, "the message's body is missing or damaged");
  const std::string& name = schema.signature.name;
  if (!has_type_name(*mail, name)) {
    return fail(Code::invalid_argument, "the message is not of type " + name);
  }
  const std::string why = check_signature(*mail, schema);
  if (!why.empty()) return fail(Code::failed_precondition, why);
  return mail->payload;
}

std::string prometheus_text(const std::vector<Metrics>& types) {
  std::string text;
  const auto families = samples_of({});
  for (std::size_t i = 0; i < families.size(); ++i) {
    const std::string name = "aspen_durable_" + std::string(families[i].name);
    text.append("# HELP " + name + " ").append(families[i].help);
    text.append("\n# TYPE " + name).append(name.ends_with("_total") ? " counter\n" : " gauge\n");
    for (const Metrics& type : types) {
      text.append(name).append("{type=\"" + label_value(type.type) + "\"} ");
      text.append(std::to_string(samples_of(type)[i].value) + "\n");
    }
  }
  return text;
}

}  // namespace aspen::durable
