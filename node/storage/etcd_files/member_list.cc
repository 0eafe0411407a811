#include "node/storage/etcd_files/member_list.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "node/base/protobuf.h"
#include "node/platform/json/json_text.h"
#include "node/port/files.h"
#include "node/storage/etcd_files/errors.h"

namespace aspen::etcd_files {
namespace {

using Json = nlohmann::json;
using platform::parse_json;

constexpr std::string_view members_path = "/0/members/";
constexpr std::string_view removed_path = "/0/removed_members/";
constexpr std::string_view keys_path = "/1/";

// Null if `object` is none or lacks the field.
const Json& field_of(const Json& object, const char* name) {
  static const Json absent;
  const auto found = object.find(name);
  return found == object.end() ? absent : *found;
}

std::string string_of(const Json& value) {
  return value.is_string() ? value.get<std::string>() : std::string();
}

std::vector<std::string> strings_of(const Json& list) {
  std::vector<std::string> strings;
  for (const Json& each : list) strings.push_back(string_of(each));
  return strings;
}

// Of the hex digits that `text` begins with; 0 if there are none.
std::uint64_t id_from_hex(std::string_view text) {
  std::uint64_t id = 0;
  std::from_chars(text.data(), text.data() + text.size(), id, 16);
  return id;
}

void set_raft_attributes(const Json& from, EtcdMember& member) {
  member.peer_urls = strings_of(field_of(from, "peerURLs"));
  member.learner = field_of(from, "isLearner") == true;
}

void set_attributes(const Json& from, EtcdMember& member) {
  member.name = string_of(field_of(from, "name"));
  member.client_urls = strings_of(field_of(from, "clientURLs"));
}

class MemberList {
 public:
  [[nodiscard]] Result<void> load_backend(const BoltFile& database);
  // False if the file is damaged.
  [[nodiscard]] bool load_v2_snapshot(std::string_view file);
  // False if the entry is malformed.
  [[nodiscard]] bool apply(const WalEntry& entry);
  [[nodiscard]] Result<std::vector<EtcdMember>> finish() const;

 private:
  void load_v2_key(const std::string& path, const std::string& value);
  void change_members(const ProtoFields& change);
  void apply_v2(const ProtoFields& request);
  [[nodiscard]] bool apply_attributes(std::string_view message);
  [[nodiscard]] bool url_is_taken(const EtcdMember& member) const;

  std::map<std::uint64_t, EtcdMember> members_;
  std::set<std::uint64_t> removed_;
  std::set<std::string> v2_keys_;  // that may exist
};

Result<void> MemberList::load_backend(const BoltFile& database) {
  const auto read = database.walk("members", [this](std::string_view id, std::string_view value) {
    const Json fields = parse_json(value);
    EtcdMember& member = members_[id_from_hex(id)];
    set_raft_attributes(fields, member);
    set_attributes(fields, member);
    return Result<void>();
  });
  if (!read) return read;
  return database.walk("members_removed", [this](std::string_view id, std::string_view) {
    removed_.insert(id_from_hex(id));
    return Result<void>();
  });
}

// {1: CRC, 2: {1: the v2 store as JSON}}
bool MemberList::load_v2_snapshot(std::string_view file) {
  const auto outer = ProtoFields::parse(file);
  if (!outer || outer->number(1) != crc32c(0, outer->text(2))) return false;
  const auto inner = ProtoFields::parse(outer->text(2));
  if (!inner) return false;
  const Json store = parse_json(inner->text(1));
  std::vector<const Json*> nodes{&field_of(store, "Root")};
  if (!nodes.back()->is_object()) return false;
  while (!nodes.empty()) {
    const Json& node = *nodes.back();
    nodes.pop_back();
    const Json& children = field_of(node, "Children");
    if (!children.is_object()) {
      load_v2_key(string_of(field_of(node, "Path")), string_of(field_of(node, "Value")));
      continue;
    }
    for (const Json& child : children) nodes.push_back(&child);
  }
  return true;
}

void MemberList::load_v2_key(const std::string& path, const std::string& value) {
  if (path.starts_with(keys_path)) v2_keys_.insert(path);
  if (path.starts_with(removed_path))
    removed_.insert(id_from_hex(path.substr(removed_path.size())));
  if (!path.starts_with(members_path)) return;
  EtcdMember& member = members_[id_from_hex(path.substr(members_path.size()))];
  if (path.ends_with("/raftAttributes")) set_raft_attributes(parse_json(value), member);
  if (path.ends_with("/attributes")) set_attributes(parse_json(value), member);
}

bool MemberList::apply(const WalEntry& entry) {
  constexpr std::uint32_t attributes_tag = 1301;
  const auto fields = ProtoFields::parse(entry.data);
  if (!fields) return false;
  if (entry.changes_members) {
    change_members(*fields);
  } else if (fields->has(attributes_tag)) {
    return apply_attributes(fields->text(attributes_tag));
  } else if (fields->has(2)) {
    // A v2 request is the entry itself, with a method and a path, or the entry's second field.
    const auto request = fields->has(3) ? fields : ProtoFields::parse(fields->text(2));
    if (!request) return false;
    apply_v2(*request);
  }
  return true;
}

// {1: member, 2: {1: name, 2: client URLs}}
bool MemberList::apply_attributes(std::string_view message) {
  const auto request = ProtoFields::parse(message);
  const auto attributes = request ? ProtoFields::parse(request->text(2)) : std::nullopt;
  if (!request || !attributes) return false;
  const auto member = members_.find(request->number(1));
  if (member == members_.end()) return true;
  member->second.name = attributes->text(1);
  member->second.client_urls.clear();
  attributes->each([&member](const ProtoField& field) {
    if (field.tag == 2) member->second.client_urls.emplace_back(field.text);
  });
  return true;
}

// {2: method, 3: path, 4: value, 5: is a directory, 6: previous value, 7: previous index,
// 11: recursive}. A put counts whether or not it succeeded, a delete only if it must have.
void MemberList::apply_v2(const ProtoFields& request) {
  const std::string_view method = request.text(2);
  const std::string path(request.text(3));
  if (method == "PUT" && path.starts_with(members_path) && path.ends_with("/attributes")) {
    const auto member = members_.find(id_from_hex(path.substr(members_path.size())));
    if (member != members_.end()) set_attributes(parse_json(request.text(4)), member->second);
  }
  if (!(path + "/").starts_with(keys_path)) return;
  if (method == "PUT" && request.number(5) == 0) v2_keys_.insert(path);
  if (method == "POST") v2_keys_.insert(path + "/in-order");
  if (method != "DELETE" || !request.text(6).empty() || request.number(7) != 0) return;
  v2_keys_.erase(path);
  if (request.number(11) == 0 || path.size() <= keys_path.size()) return;
  v2_keys_.erase(v2_keys_.lower_bound(path + "/"), v2_keys_.lower_bound(path + "0"));
}

bool MemberList::url_is_taken(const EtcdMember& member) const {
  return std::ranges::any_of(members_, [&member](const auto& other) {
    return other.first != member.id &&
           std::ranges::find_first_of(member.peer_urls, other.second.peer_urls) !=
               member.peer_urls.end();
  });
}

// {2: type, 3: member, 4: the member as JSON}. The log also has the changes that etcd rejected, so
// this repeats RaftCluster.ValidateConfigurationChange, with the default of one learner.
void MemberList::change_members(const ProtoFields& change) {
  constexpr std::uint64_t remove_node = 1;
  constexpr std::uint64_t update_node = 2;
  const Json context = parse_json(change.text(4));
  EtcdMember given;
  given.id = change.number(3);
  set_raft_attributes(context, given);
  set_attributes(context, given);
  if (removed_.contains(given.id)) return;
  const std::uint64_t type = change.number(2);
  const bool promotes = field_of(context, "isPromote") == true;
  const auto known = members_.find(given.id);
  if (known == members_.end()) {
    const bool adds = type != remove_node && type != update_node && !promotes;
    const bool second_learner =
        given.learner &&
        std::ranges::any_of(members_, [](const auto& other) { return other.second.learner; });
    if (adds && !second_learner && !url_is_taken(given)) members_[given.id] = given;
  } else if (type == remove_node) {
    members_.erase(known);
    removed_.insert(given.id);
  } else if (type == update_node) {
    if (!url_is_taken(given)) known->second.peer_urls = given.peer_urls;
  } else if (promotes) {
    known->second.learner = false;
  }
}

Result<std::vector<EtcdMember>> MemberList::finish() const {
  if (!v2_keys_.empty()) return tl::unexpected(errors::v2_keys);
  std::vector<EtcdMember> members;
  for (const auto& [id, member] : members_) {
    if (id == 0 || member.peer_urls.empty()) return tl::unexpected(errors::damaged_members);
    members.push_back(member);
    members.back().id = id;
  }
  return members;
}

// Returns the index that `list` is at.
Result<Index> load_members(FileSystem& files, const StoppedMember& member, MemberList& list) {
  const WalReader& wal = member.wal;
  const auto from_backend = [&]() -> Result<Index> {
    const auto loaded = list.load_backend(member.backend.content.database());
    if (!loaded) return tl::unexpected(backend_error(loaded.error()));
    return member.backend.content.applied().index;
  };
  if (!member.backend.content.storage_version().empty()) return from_backend();
  for (auto id = wal.snapshots().rbegin(); id != wal.snapshots().rend(); ++id) {
    if (!wal.continues(id->index)) continue;
    const auto file = read_content(files, member.snap_directory + "/" + to_hex(id->term.value) +
                                              "-" + to_hex(id->index.value) + ".snap");
    if (!file && file.error().code != Code::not_found) return tl::unexpected(file.error());
    if (file && list.load_v2_snapshot(*file)) return id->index;
  }
  if (wal.continues(Index(0))) return Index(0);
  return tl::unexpected(errors::damaged_members);
}

}  // namespace

Result<std::vector<EtcdMember>> read_members(FileSystem& files, const StoppedMember& member) {
  MemberList list;
  const Result<Index> loaded = load_members(files, member, list);
  if (!loaded) return tl::unexpected(loaded.error());
  for (Index index = *loaded + 1; index <= member.wal.last().index; index = index + 1) {
    const auto entry = member.wal.read(index);
    if (!entry) return tl::unexpected(entry.error());
    if (!list.apply(*entry)) return tl::unexpected(errors::damaged_wal);
  }
  return list.finish();
}

}  // namespace aspen::etcd_files
