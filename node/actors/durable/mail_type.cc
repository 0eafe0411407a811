#include "node/actors/durable/mail_type.h"

#include <optional>

namespace aspen::durable {

namespace {

// Release 0.3 stored one hash of the fields and the reply. If the handler's return type has changed
// since, only a guess of the former type can show that the fields are the same.
std::string check_kind(const Behavior::Handler& handler, std::uint64_t kind) {
  const Signature& own = handler.type.schema->signature;
  if (kind == handler.kind) return {};
  for (const remote::Shape reply :
       {named_shape<void>, named_shape<bool>, named_shape<int>, named_shape<unsigned>,
        named_shape<long>, named_shape<std::size_t>, named_shape<double>,
        named_shape<std::string>}) {
    if (remote::shape_of_parts('>', own.shape, reply) == static_cast<remote::Shape>(kind))
      return {};
  }
  return own.name + " had other fields or another reply when the message was stored";
}

}  // namespace

bool has_type_name(const Mail& mail, const std::string& name) noexcept {
  return mail.signature ? mail.signature->name == name
                        : remote::name_mark_of(mail.kind) == remote::mark_of(name);
}

std::string check_signature(const Mail& mail, const Schema& schema) {
  return mail.signature ? check_message(schema, *mail.signature) : "";
}

std::string type_name_of(const Mail& mail, const Behavior& behavior) {
  if (mail.signature) return mail.signature->name;
  for (const Behavior::Handler& handler : behavior.handlers) {
    if (has_type_name(mail, handler.type.schema->signature.name))
      return handler.type.schema->signature.name;
  }
  return "#" + hex(remote::name_mark_of(mail.kind), 8);
}

// Several releases of a message may have handlers, under one name in different namespaces.
Result<Behavior::Handler> handler_for(const Mail& mail, const Behavior& behavior) {
  std::string why;
  std::optional<Behavior::Handler> found;
  for (const Behavior::Handler& handler : behavior.handlers) {
    if (!has_type_name(mail, handler.type.schema->signature.name)) continue;
    why = mail.signature ? check_message(*handler.type.schema, *mail.signature)
                         : check_kind(handler, mail.kind);
    if (why.empty() && (!found || handler.kind == mail.kind)) found = handler;
  }
  if (found) return *found;
  if (why.empty()) why = "the entity does not list the message " + type_name_of(mail, behavior);
  return fail(Code::unsupported, why);
}

}  // namespace aspen::durable
