#include "node/storage/etcd_files/etcd_backup.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <set>
#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/crypto/sha256.h"

namespace aspen::etcd_files {
namespace {

// A database ends with a whole page, so what is left over is the sum behind it.
constexpr std::uint64_t whole_page_bytes = 512;
constexpr std::size_t read_bytes = 1024 * 1024;

constexpr Error damaged_pair{Code::corrupt, "the etcd snapshot has a malformed entry"};
constexpr Error damaged_wal{Code::corrupt, "etcd's WAL has a malformed record"};

struct Revision {
  std::int64_t main = 0;
  std::int64_t sub = 0;
  bool tombstone = false;
};

std::int64_t big_endian(std::string_view text) {
  std::uint64_t value = 0;
  for (const char c : text.substr(0, 8)) value = value << 8U | static_cast<std::uint8_t>(c);
  return static_cast<std::int64_t>(value);
}

// "main_sub", both in 8 bytes, the most significant first; and a t for a delete.
std::optional<Revision> revision_of(std::string_view text) {
  constexpr std::size_t plain_bytes = 17;
  const bool tombstone = text.size() == plain_bytes + 1 && text.back() == 't';
  if (text.size() != plain_bytes && !tombstone) return std::nullopt;
  const Revision revision{big_endian(text), big_endian(text.substr(9)), tombstone};
  const bool sound = text[8] == '_' && revision.main >= 0 && revision.sub >= 0;
  return sound && revision.sub <= UINT32_MAX ? std::optional(revision) : std::nullopt;
}

// The fields of a message of Protocol Buffers, by their numbers: as few as etcd's have.
struct Fields {
  static constexpr std::size_t count = 8;
  std::int64_t numbers[count]{};
  std::string_view texts[count];
  std::vector<std::string_view> repeated;  // every text of the one field that was asked for
};

std::optional<Fields> fields_of(std::string_view message, std::size_t repeated = Fields::count) {
  ASPEN_ASSERT(repeated <= Fields::count);
  Fields fields;
  Reader in(message);
  while (in.ok() && in.left() > 0) {
    const std::uint64_t tag = in.varint();
    const std::uint64_t field = std::min<std::uint64_t>(tag >> 3U, Fields::count - 1);
    switch (tag & 7U) {
      case 0:
        fields.numbers[field] = static_cast<std::int64_t>(in.varint());
        break;
      case 2:
        fields.texts[field] = in.bytes();
        if (field == repeated) fields.repeated.push_back(fields.texts[field]);
        break;
      default:
        return std::nullopt;
    }
  }
  ASPEN_ASSERT(fields.repeated.size() <= message.size());
  return in.ok() ? std::optional(fields) : std::nullopt;
}

// {1: name, 2: password hash, 3: roles, 4: {1: no password}}
std::optional<auth::User> user_of(std::string_view message) {
  const auto fields = fields_of(message, 3);
  const auto options = fields ? fields_of(fields->texts[4]) : std::nullopt;
  if (!fields || !options || fields->texts[1].empty()) return std::nullopt;
  auth::User user{std::string(fields->texts[1]), std::string(fields->texts[2]),
                  options->numbers[1] != 0, 1};
  const std::set<std::string_view> roles(fields->repeated.begin(), fields->repeated.end());
  user.roles.assign(roles.begin(), roles.end());
  return user;
}

// {1: name, 2: permissions {1: type, 2: key, 3: range end}}
std::optional<auth::Role> role_of(std::string_view message, auth::RoleId id) {
  const auto fields = fields_of(message, 2);
  if (!fields || fields->texts[1].empty()) return std::nullopt;
  auth::Role role{std::string(fields->texts[1]), id};
  for (const std::string_view text : fields->repeated) {
    const auto permission = fields_of(text);
    if (!permission) return std::nullopt;
    const std::int64_t type = permission->numbers[1];
    // etcd stores a permission of an unknown type, and grants nothing by it.
    if (type < 0 || type > static_cast<int>(auth::Mode::read_write)) continue;
    role.permissions.push_back({static_cast<auth::Mode>(type), std::string(permission->texts[2]),
                                std::string(permission->texts[3])});
  }
  std::ranges::stable_sort(role.permissions, {}, &auth::Permission::key);
  return role;
}

Result<void> check_sum(const File& file, std::uint64_t size_bytes) {
  ASPEN_ASSERT(size_bytes >= sizeof(crypto::Digest));
  const std::uint64_t end = size_bytes - sizeof(crypto::Digest);
  ASPEN_ASSERT(end % whole_page_bytes == 0);
  crypto::Sha256 sum;
  std::string space(read_bytes, '\0');
  for (std::uint64_t at = 0; at < end;) {
    const std::size_t wanted = std::min<std::uint64_t>(space.size(), end - at);
    const auto got = file.read(at, {space.data(), wanted});
    if (!got) return tl::unexpected(got.error());
    if (*got == 0) return fail(Code::corrupt, "the etcd snapshot is truncated", at);
    sum.update(std::string_view(space).substr(0, *got));
    at += *got;
  }
  crypto::Digest written{};
  const auto got = file.read(end, {reinterpret_cast<char*>(written.data()), written.size()});
  if (!got) return tl::unexpected(got.error());
  if (written == sum.finish()) return {};
  return fail(Code::corrupt, "the etcd snapshot's checksum does not match", end);
}

// The index of the last entry that carries a request in one WAL file; 0 if there is none.
// A frame is 8 bytes of length (the top byte: a flag and the padding), then a record {1: type,
// 3: data}. The data of an entry record is {3: index, 4: request}. Zeros end a file.
Result<std::int64_t> last_request_index(const File& file) {
  constexpr std::int64_t entry_record = 2;
  constexpr std::uint64_t length_mask = (std::uint64_t{1} << 56U) - 1;
  constexpr std::uint64_t record_bytes_max = 1024 * 1024 * 1024;
  const auto size_bytes = file.size_bytes();
  if (!size_bytes) return tl::unexpected(size_bytes.error());
  std::int64_t index = 0;
  std::string head(sizeof(std::uint64_t), '\0');
  std::string text;
  for (std::uint64_t at = 0; at + head.size() <= *size_bytes;) {
    if (const auto got = file.read(at, head); !got) return tl::unexpected(got.error());
    at += head.size();
    ASPEN_ASSERT(at <= *size_bytes);
    const std::uint64_t frame = Reader(head).u64();
    const std::uint64_t length = frame & length_mask;
    if (length == 0) break;
    if (length > std::min(*size_bytes - at, record_bytes_max)) return tl::unexpected(damaged_wal);
    text.resize(length);
    if (const auto got = file.read(at, text); !got) return tl::unexpected(got.error());
    at += length + (frame >> 56U & 7U);
    const auto record = fields_of(text);
    if (!record) return tl::unexpected(damaged_wal);
    if (record->numbers[1] != entry_record) continue;
    const auto entry = fields_of(record->texts[3]);
    if (!entry) return tl::unexpected(damaged_wal);
    // A request to the v2 store, such as a health check of etcd 3.4, has a text in field 2. It
    // changes no database, and 3.4 does not record its index there.
    const auto request = fields_of(entry->texts[4]);
    const bool to_v2_store = request && !request->texts[2].empty();
    if (!entry->texts[4].empty() && !to_v2_store) index = entry->numbers[3];
  }
  return index;
}

// The same of a whole WAL. File names begin with a sequence number of fixed width.
Result<std::int64_t> last_request_index(FileSystem& files, const std::string& directory) {
  ASPEN_ASSERT(!directory.empty());
  const auto names = files.list(directory);
  if (!names) return tl::unexpected(names.error());
  for (auto name = names->rbegin(); name != names->rend(); ++name) {
    if (!name->ends_with(".wal")) continue;
    const auto file = files.open(directory + "/" + *name, OpenMode::existing);
    if (!file) return tl::unexpected(file.error());
    const auto index = last_request_index(**file);
    if (!index || *index > 0) return index;
  }
  return fail(Code::not_found, "etcd's WAL has no entries");
}

}  // namespace

Result<bool> EtcdBackup::is_one(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  std::uint32_t magic = 0;
  const auto got = (*file)->read(bolt_magic_at, {reinterpret_cast<char*>(&magic), sizeof(magic)});
  if (!got) return tl::unexpected(got.error());
  return *got == sizeof(magic) && magic == bolt_magic;
}

Result<EtcdBackup> EtcdBackup::open(FileSystem& files, const std::string& path) {
  auto file = files.open(path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  const auto size_bytes = (*file)->size_bytes();
  if (!size_bytes) return tl::unexpected(size_bytes.error());
  const std::uint64_t rest = *size_bytes % whole_page_bytes;
  if (rest != 0 && rest != sizeof(crypto::Digest)) {
    return fail(Code::corrupt, "the etcd snapshot is truncated", *size_bytes);
  }
  if (rest != 0) {
    if (const auto sound = check_sum(**file, *size_bytes); !sound) {
      return tl::unexpected(sound.error());
    }
  }
  ASPEN_ASSERT(*size_bytes >= rest);
  const auto database = BoltFile::open(**file, *size_bytes - rest);
  if (!database) return tl::unexpected(database.error());
  EtcdBackup backup(std::move(*file), *database);
  if (const auto read = backup.read_compaction(); !read) return tl::unexpected(read.error());
  if (const auto read = backup.read_leases(); !read) return tl::unexpected(read.error());
  ASPEN_ASSERT(backup.cleaned_ <= backup.compacted_);
  return backup;
}

Result<EtcdBackup::Completeness> EtcdBackup::completeness(FileSystem& files,
                                                          const std::string& path,
                                                          const std::string& wal_directory) {
  const auto file = files.open(path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  const auto size_bytes = (*file)->size_bytes();
  if (!size_bytes) return tl::unexpected(size_bytes.error());
  if (*size_bytes % whole_page_bytes == sizeof(crypto::Digest)) return Completeness::complete;
  if (wal_directory.empty()) return Completeness::unknown;
  const auto database = BoltFile::open(**file, *size_bytes);
  if (!database) return tl::unexpected(database.error());
  std::int64_t applied = 0;
  const auto read =
      database->walk("meta", [&applied](std::string_view name, std::string_view value) {
        if (name == "consistent_index") applied = big_endian(value);
        return Result<void>();
      });
  if (!read) return tl::unexpected(read.error());
  const auto logged = last_request_index(files, wal_directory);
  if (!logged) return Completeness::unknown;
  ASPEN_ASSERT(*logged > 0);
  return *logged > applied ? Completeness::behind_wal : Completeness::complete;
}

Result<void> EtcdBackup::read_compaction() {
  std::int64_t begun = 0;
  const auto read = database_.walk("meta", [&](std::string_view name, std::string_view value) {
    const bool finished = name == "finishedCompactRev";
    if (!finished && name != "scheduledCompactRev") return Result<void>();
    const auto revision = revision_of(value);
    if (!revision) return Result<void>(tl::unexpected(damaged_pair));
    (finished ? cleaned_ : begun) = revision->main;
    return Result<void>();
  });
  compacted_ = std::max(begun, cleaned_);
  return read;
}

Result<void> EtcdBackup::read_leases() {
  return database_.walk("lease", [this](std::string_view, std::string_view value) {
    const auto fields = fields_of(value);
    if (!fields || fields->numbers[1] == 0) return Result<void>(tl::unexpected(damaged_pair));
    leases_.push_back({fields->numbers[1], fields->numbers[2]});
    return Result<void>();
  });
}

Result<auth::Update> EtcdBackup::policy() const {
  auth::Update all;
  auth::Settings& settings = all.settings;
  const auto add = [](auto&& item, auto& items) -> Result<void> {
    if (!item) return tl::unexpected(damaged_pair);
    items.push_back(std::move(*item));
    return {};
  };
  Result<void> read = database_.walk("auth", [&](std::string_view name, std::string_view value) {
    if (name == "authEnabled") settings.enabled = value == "\1";
    if (name == "authRevision") settings.revision = static_cast<std::uint32_t>(big_endian(value));
    return Result<void>();
  });
  if (read) {
    read = database_.walk("authUsers", [&](std::string_view, std::string_view value) {
      return add(user_of(value), all.users);
    });
  }
  if (read) {
    read = database_.walk("authRoles", [&](std::string_view, std::string_view value) {
      return add(role_of(value, all.roles.size() + 2), all.roles);
    });
  }
  if (!read) return tl::unexpected(read.error());
  // etcd does not record when a password was set, and refuses every JWT of an earlier revision.
  for (auth::User& user : all.users) {
    user.password_revision = std::max<std::uint64_t>(settings.revision, 1);
  }
  // Each creation took an auth revision, and no later role may get the id of one of these.
  settings.revision =
      std::max<std::uint64_t>(settings.revision, all.users.size() + all.roles.size() + 1);
  ASPEN_ASSERT(all.roles.empty() || all.roles.back().id <= settings.revision);
  ASPEN_ASSERT(all.users.empty() || settings.in_use());
  return all;
}

Result<void> EtcdBackup::walk(const std::function<Result<void>(const Change&)>& see) const {
  ASPEN_ASSERT(see != nullptr);
  ASPEN_ASSERT(cleaned_ <= compacted_);
  return database_.walk("key", [this, &see](std::string_view key, std::string_view value) {
    const auto revision = revision_of(key);
    const auto fields = fields_of(value);
    if (!revision || !fields) return Result<void>(tl::unexpected(damaged_pair));
    // `etcdutl snapshot restore --bump-revision` leaves an empty entry at the new revision, and
    // marks that revision as compacted.
    if (value.empty() && revision->main <= compacted_) return Result<void>();
    Change change;
    change.revision = revision->main;
    change.number = static_cast<std::uint32_t>(revision->sub);
    change.deletes = revision->tombstone;
    change.key = fields->texts[1];
    if (!change.deletes) {
      change.create_revision = fields->numbers[2];
      change.version = fields->numbers[4];
      change.value = fields->texts[5];
      change.lease = fields->numbers[6];
    }
    return see(change);
  });
}

}  // namespace aspen::etcd_files
