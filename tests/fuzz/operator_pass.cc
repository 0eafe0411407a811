// The whole operator at a cluster whose objects somebody has changed. The first byte chooses a
// moment in the cluster's life; each step behind it changes a field of one object (json_edit.h).
// One operator serves many clusters, so the laws are: no object ends it or holds it up, and a
// resource that it could read stays readable when it has written its status.
#include "node/base/prng.h"
#include "tests/fuzz/json_edit.h"
#include "tests/fuzz/operator_scenes.h"
#include "tests/fuzz/steps.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::operator_pass {
namespace {

constexpr std::size_t edits_max = 8;
// What the operator acts on, it wants to have seen twice, so long apart.
constexpr Duration second_look = std::chrono::seconds(31);

void attempt(std::string_view input) {
  Reader in(input);
  Scene scene = scenes()[in.u8() % scenes().size()];
  for (const std::string_view step : steps_of(in.rest(), edits_max)) {
    edit(Reader(step), scene.objects);
  }
  WholeOperator whole(scene);
  whole.work();
  whole.world.clock.advance(second_look);
  whole.work();
  const auto after = whole.world.kube.get(control::resources::aspen_clusters, whole.world.key);
  ASPEN_ASSERT(api::decode_cluster(after).has_value() ==
               api::decode_cluster(scene.objects.front()).has_value());
}

// Each moment as it is, and with edits by chance: any bytes are one.
std::vector<std::string> seeds() {
  Prng prng(1);
  std::vector<std::string> made;
  for (std::size_t scene = 0; scene < scenes().size(); ++scene) {
    std::string input = input_of({static_cast<int>(scene)}, {});
    made.push_back(input);
    for (std::size_t i = 0; i < edits_max; ++i)
      append_step(Writer().u64(prng.next()).view(), input);
    made.push_back(input);
  }
  return made;
}

// The server keeps every call and every version of an object.
const Target target{"operator_pass", seeds, attempt, {1024, 16 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::operator_pass
