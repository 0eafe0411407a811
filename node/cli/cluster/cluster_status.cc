#include "node/cli/cluster/cluster_status.h"

#include <algorithm>
#include <thread>

#include "node/base/limits.h"
#include "node/port/thread_name.h"

namespace aspen::cli {
namespace {

// Whom the members of one round name may name others, after the cluster has changed.
constexpr int rounds_max = 3;

// Where one member is reached: the first of them that answers counts.
using Addresses = std::vector<std::string>;

Answer ask(client::Options options, const Addresses& addresses, Named named) {
  Answer answer;
  answer.named = named;
  options.endpoints = addresses;
  auto client = client::Client::create(options);
  if (!client) {
    answer.endpoint = addresses.front();
    answer.state = tl::unexpected(client.error());
    return answer;
  }
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    answer.endpoint = (*client)->endpoints()[i];
    answer.state = (*client)->state(i);
    if (!answer.state) continue;
    answer.metrics = (*client)->metrics(i);
    answer.status = (*client)->status(i);
    answer.index = i;
    answer.connection = std::move(*client);
    break;
  }
  return answer;
}

// Asks all at once, at most limits::members_max.
std::vector<Answer> ask_all(const client::Options& options, const std::vector<Addresses>& members,
                            Named named) {
  std::vector<Answer> answers(std::min(members.size(), limits::members_max));
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    threads.emplace_back([&, i] {
      name_this_thread("ask-member");
      answers[i] = ask(options, members[i], named);
    });
  }
  for (std::thread& thread : threads) thread.join();
  return answers;
}

// Members name their addresses without a scheme. Who was asked for TLS is asked for TLS there, too.
std::vector<Addresses> with_scheme_of(const std::vector<std::string>& endpoints,
                                      std::vector<Addresses> members) {
  const bool tls = std::ranges::all_of(
      endpoints, [](const std::string& endpoint) { return endpoint.starts_with("https://"); });
  if (!tls) return members;
  for (Addresses& addresses : members) {
    for (std::string& address : addresses) {
      if (address.find("://") == std::string::npos) address.insert(0, "https://");
    }
  }
  return members;
}

}  // namespace

client::Outcome<std::vector<Answer>> ask_cluster(const ClusterAccess& access) {
  client::Options options = access.options;
  std::vector<Addresses> given;
  for (const std::string& endpoint : options.endpoints) given.push_back({endpoint});
  std::vector<Answer> answers = ask_all(options, given, Named::by_user);
  std::vector<client::Failure> failures;
  for (const Answer& answer : answers) {
    if (!answer.state) failures.push_back(answer.state.error());
  }
  if (failures.size() == answers.size()) return tl::unexpected(client::joined(failures));
  if (access.of_members) options.credentials = *access.of_members;
  for (int round = 1; round < rounds_max; ++round) {
    const auto members = with_scheme_of(options.endpoints, not_asked(answers));
    for (Answer& answer : ask_all(options, members, Named::by_member)) {
      answers.push_back(std::move(answer));
    }
  }
  return answers;
}

client::Outcome<Report> cluster_status(const ClusterAccess& access) {
  return ask_cluster(access).map(describe_clusters);
}

}  // namespace aspen::cli
