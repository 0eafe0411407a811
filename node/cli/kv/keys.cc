#include "node/cli/kv/keys.h"

#include "node/base/key_prefix.h"
#include "node/base/printable.h"

namespace aspen::cli {
namespace {

template <class Request>
void set_range(Request& request, const std::string& key, Extent extent) {
  request.set_key(extent == Extent::prefix ? prefix_start(key) : key);
  if (extent == Extent::prefix) request.set_range_end(prefix_end(key));
}

void add_pair(Report& report, const mvccpb::KeyValue& kv) {
  report.rows.push_back({Bytes{kv.key()}, Bytes{kv.value()}, std::int64_t{kv.version()},
                         std::int64_t{kv.create_revision()}, std::int64_t{kv.mod_revision()}});
}

void list_pairs(Report& report, const char* list) {
  report.list = list;
  report.columns = {"key", "value", "version", "create_revision", "mod_revision"};
}

void add_range(Report& report, const etcdserverpb::RangeResponse& range) {
  report.facts.emplace_back("count", range.count());
  report.facts.emplace_back("more", range.more());
  list_pairs(report, "kvs");
  for (const auto& kv : range.kvs()) add_pair(report, kv);
}

Report response_report(const etcdserverpb::ResponseOp& response) {
  Report report;
  if (response.has_response_range()) {
    report.facts.emplace_back("type", std::string("get"));
    add_range(report, response.response_range());
    return report;
  }
  list_pairs(report, "prev_kvs");
  if (response.has_response_put()) {
    report.facts.emplace_back("type", std::string("put"));
    if (response.response_put().has_prev_kv()) add_pair(report, response.response_put().prev_kv());
    return report;
  }
  report.facts.emplace_back("type", std::string("del"));
  report.facts.emplace_back("deleted", response.response_delete_range().deleted());
  for (const auto& kv : response.response_delete_range().prev_kvs()) add_pair(report, kv);
  return report;
}

}  // namespace

client::Outcome<Report> get(client::Client& client, const GetArguments& arguments) {
  etcdserverpb::RangeRequest request;
  set_range(request, arguments.key, arguments.extent);
  request.set_limit(arguments.limit);
  request.set_revision(arguments.revision);
  request.set_keys_only(arguments.values == Values::keys_only);
  request.set_serializable(arguments.reading == Reading::serializable);
  const auto response = client.range(request);
  if (!response) return tl::unexpected(response.error());
  Report report;
  if (arguments.values == Values::raw && response->kvs().empty()) {
    return client::refused("key '" + printable(arguments.key) + "' not found");
  }
  if (arguments.values == Values::raw || arguments.values == Values::lines) {
    const char* const end = arguments.values == Values::lines ? "\n" : "";
    for (const auto& kv : response->kvs()) report.verbatim.append(kv.value()).append(end);
    return report;
  }
  report.facts.emplace_back("revision", response->header().revision());
  add_range(report, *response);
  return report;
}

client::Outcome<Report> put(client::Client& client, const std::string& key,
                            const std::string& value, std::int64_t lease) {
  etcdserverpb::PutRequest request;
  request.set_key(key);
  request.set_value(value);
  request.set_lease(lease);
  const auto response = client.put(request);
  if (!response) return tl::unexpected(response.error());
  return Report{.facts = {{"revision", response->header().revision()}}};
}

client::Outcome<Report> del(client::Client& client, const std::string& key, Extent extent) {
  etcdserverpb::DeleteRangeRequest request;
  set_range(request, key, extent);
  const auto response = client.delete_range(request);
  if (!response) return tl::unexpected(response.error());
  return Report{
      .facts = {{"revision", response->header().revision()}, {"deleted", response->deleted()}}};
}

client::Outcome<Report> txn(client::Client& client, const etcdserverpb::TxnRequest& request) {
  const auto response = client.txn(request, client::Repeat::if_not_applied);
  if (!response) return tl::unexpected(response.error());
  Report report;
  report.facts.emplace_back("revision", response->header().revision());
  report.facts.emplace_back("succeeded", response->succeeded());
  report.others = "responses";
  for (const auto& each : response->responses()) report.reports.push_back(response_report(each));
  return report;
}

client::Outcome<Report> compact(client::Client& client,
                                const etcdserverpb::CompactionRequest& request) {
  const auto response = client.compact(request);
  if (!response) return tl::unexpected(response.error());
  return Report{.facts = {{"revision", response->header().revision()},
                          {"compacted_revision", request.revision()}}};
}

}  // namespace aspen::cli
