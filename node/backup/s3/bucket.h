// A bucket of S3, or of a server that speaks its protocol, such as MinIO or Ceph.
//
// Possible errors: not_found, permission_denied, unavailable (the server was not reached, or is
// busy for long), io_error (all else; also a bad answer). words() has what the server said.
//
// Owner: the caller. Thread: one; calls block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/backup/s3/exchange.h"
#include "node/backup/s3/place.h"
#include "node/base/error.h"

namespace aspen::backup::s3 {

struct Object {
  std::string key;
  std::uint64_t size_bytes = 0;
};

class Bucket {
 public:
  Bucket(const Access& access, const std::string& name)
      : exchange_(access), url_(url_of_bucket(access, name)) {}

  // Of the last error, for people.
  [[nodiscard]] const std::string& words() const noexcept { return words_; }
  // The last request failed because the store rejects credentials that cannot be renewed.
  [[nodiscard]] bool needs_restart() const noexcept { return needs_restart_; }

  // Those whose keys begin with `prefix`, ascending.
  [[nodiscard]] Result<std::vector<Object>> list(const std::string& prefix);
  // A key without the permission to list gets permission_denied for a missing object.
  [[nodiscard]] Result<std::uint64_t> size_bytes(const std::string& key);
  // Precondition: so much is there, and it is not nothing.
  [[nodiscard]] Result<void> read(const std::string& key, std::uint64_t offset,
                                  std::span<char> space);
  // Stores a small object with one request, which leaves no parts behind if it is interrupted.
  // Replaces an object of that name.
  [[nodiscard]] Result<void> put(const std::string& key, std::string_view content);
  // It is no error if there is none.
  [[nodiscard]] Result<void> remove(const std::string& key);

  // An object in parts: it is there, whole, when the upload was completed.
  struct Upload {
    struct Part {
      std::string etag;
      std::string md5;  // base64
      std::size_t size_bytes = 0;
    };
    std::string key;
    std::string id;
    std::vector<Part> parts{};
    // complete() fails with already_exists instead of replacing an object, if the store has
    // conditional writes.
    bool exclusive = false;
  };
  [[nodiscard]] Result<Upload> begin(const std::string& key);
  // All parts have one length of at least 5 MiB; only the last may be shorter.
  [[nodiscard]] Result<void> add_part(Upload& upload, std::string_view content);
  // If the response is lost, compares the stored object with the parts to learn the outcome.
  [[nodiscard]] Result<void> complete(const Upload& upload);
  [[nodiscard]] Result<void> abandon(const Upload& upload);
  // Incomplete uploads whose keys begin with `prefix` and that began at least `age` ago.
  [[nodiscard]] Result<std::vector<Upload>> uploads_older_than(const std::string& prefix,
                                                               std::chrono::seconds age);

 private:
  [[nodiscard]] std::string url_of(const std::string& key) const;
  // `permission`: the IAM action that the request needs, for the error message.
  [[nodiscard]] Result<Answer> ask(const Request& request, const char* permission);
  [[nodiscard]] Result<Answer> result_of(Answer answer, const char* permission);
  [[nodiscard]] Result<bool> holds(const Upload& upload);
  [[nodiscard]] tl::unexpected<Error> bad_answer(const char* what);

  Exchange exchange_;
  const std::string url_;
  std::string words_;
  bool needs_restart_ = false;
};

}  // namespace aspen::backup::s3
