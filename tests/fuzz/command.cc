// Clients' requests as commands in the log. The first byte chooses a whole command or the request
// alone, which one node sends on to another. The laws: it comes back, and is judged without harm.
#include "node/kv/command.h"

#include "node/kv/validate.h"
#include "tests/fuzz/target.h"
#include "tests/kv/random_requests.h"

namespace aspen::fuzz::command {
namespace {

void check_request(std::string_view text) {
  const auto encode = [](const kv::Request& request) { return kv::encode_request(request); };
  ASPEN_MAYBE(kv::decode_traits(Bytes(text)).has_value());
  const auto decode = [](std::string_view input) { return kv::decode_request(input); };
  if (!comes_back(text, decode, encode)) return;
  const Bytes shared(text);
  ASPEN_ASSERT(encode(kv::decode_request(shared.view(), &shared).value()) ==
               encode(decode(text).value()));
  const kv::Request request = kv::decode_request(text).value();
  ASPEN_ASSERT(kv::decode_request(kv::encode_request(request)).value() == request);
  const auto sound = kv::validate(request);
  ASPEN_ASSERT(sound || sound.error().code == Code::invalid_argument);
  ASPEN_MAYBE(kv::validate_size(request).has_value());
}

void check_command(const Bytes& bytes) {
  const auto decode = [](const Bytes& input) { return kv::decode_command(input); };
  const bool accepted = comes_back(bytes, decode, [](const kv::Command& command) {
    return kv::encode_command(
        command.header,
        kv::encode_request(command.request, command.caller ? &*command.caller : nullptr));
  });
  if (accepted) ASPEN_ASSERT(kv::command_origin(bytes) == kv::decode_command(bytes)->header.origin);
}

std::vector<std::string> seeds() {
  kv::RandomRequests requests{Prng(1)};
  requests.around(-1, 1'000'000);
  std::vector<std::string> made;
  for (int i = 0; i < 30; ++i) {
    const std::string request = kv::encode_request(requests.any());
    made.push_back(input_of({0}, request));
    if (i % 5 == 0) made.push_back(input_of({1}, kv::encode_command({{1, 2}, 3}, request).view()));
  }
  const auth::Caller caller{false, "user", 3, {"role"}};
  const kv::AuthRequest change{{auth::Change::Kind::grant_role, "user", "role"}};
  made.push_back(input_of({1}, kv::encode_command({}, kv::encode_request(change, &caller)).view()));
  return made;
}

void attempt(std::string_view input) {
  Reader in(input);
  if (in.u8() % 2 == 0) {
    check_request(in.rest());
  } else {
    check_command(Bytes(in.rest()));
  }
}

// An operation that names nothing takes one byte.
const Target target{"command", seeds, attempt, {512, 64 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::command
