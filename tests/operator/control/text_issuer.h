// cert-manager as a cluster meets it, by hand: it signs the Certificate that it finds, or says why
// it does not.
//
// Owner and thread: the test. The world outlives it.
#pragma once

#include <string>

#include "node/base/base64.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {

class TextIssuer {
 public:
  explicit TextIssuer(PassWorld& world)
      : root(world.authority.make_below({}, "root", 0, 4'000'000'000)), world_(world) {}

  static Json wish(const std::string& name = "company") {
    return {{"tls", {{"issuerRef", {{"name", name}}}}}};
  }
  [[nodiscard]] Json certificate() const { return world_.kube.get(resources::certificates, place); }
  [[nodiscard]] Json secret() const { return world_.kube.get(resources::secrets, place); }

  // For the first time, or anew: with another key if rotationPolicy says so. Gives the CA.
  std::string sign() {
    const std::int64_t now = world_.clock.wall().ns / 1'000'000'000;
    const std::string name = text_field(certificate(), {"spec", "commonName"});
    KeyPair made = world_.authority.make_below(root.key, name, now, now + life);
    const auto present = read_secret(secret());
    if (present && text_field(certificate(), {"spec", "privateKey", "rotationPolicy"}) == "Never") {
      made.certificate.replace(made.certificate.find(made.key), made.key.size(), present->pair.key);
      made.key = present->pair.key;
    }
    put({{"tls.crt", made.certificate}, {"tls.key", made.key}, {"ca.crt", root.certificate}});
    say("True", "Certificate is up to date and has not expired");
    return made.certificate;
  }
  void put(const std::map<std::string, std::string>& files) {
    Json object = secret();
    if (object.is_null()) object = {{"metadata", {{"namespace", "blue"}, {"name", place.name}}}};
    object["metadata"]["labels"] = certificate()["spec"]["secretTemplate"]["labels"];
    object["metadata"]["annotations"] = certificate()["spec"]["secretTemplate"]["annotations"];
    object["metadata"]["annotations"]["cert-manager.io/certificate-name"] = place.name;
    object["data"] = Json::object();
    for (const auto& [name, text] : files) object["data"][name] = encode_base64(text);
    world_.kube.put(resources::secrets, std::move(object));
  }
  // Its condition Ready.
  void say(const std::string& status, const std::string& message) {
    Json object = certificate();
    object["status"]["conditions"] =
        Json::array({{{"type", "Ready"},
                      {"status", status},
                      {"message", message},
                      {"observedGeneration", object["metadata"]["generation"]}}});
    world_.kube.put(resources::certificates, std::move(object));
  }

  static constexpr std::int64_t life = 365 * 86'400;
  const NamespacedName place{"blue", "c-issued-ca"};
  const KeyPair root;

 private:
  PassWorld& world_;
};

}  // namespace aspen::control
