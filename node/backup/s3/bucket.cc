// MD5() is a checksum here. Unlike the EVP interface, it also works in FIPS mode.
#define OPENSSL_SUPPRESS_DEPRECATED
#include "node/backup/s3/bucket.h"

#include <openssl/md5.h>

#include <algorithm>
#include <array>
#include <pugixml.hpp>
#include <utility>

#include "node/backup/s3/credentials.h"
#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/base/timestamp.h"

namespace aspen::backup::s3 {
namespace {

constexpr std::size_t parts_max = 10'000;  // S3's
constexpr int upload_pages_max = 100;

Code code_of(const Answer& answer) noexcept {
  if (answer.status == 0 || answer.status == 429 || answer.status >= 500) return Code::unavailable;
  if (answer.status == 404) return Code::not_found;
  if (answer.status == 412) return Code::already_exists;
  if (answer.status == 401 || answer.status == 403) return Code::permission_denied;
  return Code::io_error;
}

std::string query_of(const Bucket::Upload& upload) {
  return "uploadId=" + percent_encoded(upload.id, Slashes::encoded);
}

std::string md5_base64(std::string_view content) {
  std::array<unsigned char, MD5_DIGEST_LENGTH> digest{};
  MD5(reinterpret_cast<const unsigned char*>(content.data()), content.size(), digest.data());
  return encode_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

// A bucket with Object Lock requires a checksum. More stores know this one than x-amz-checksum-*.
std::vector<std::string> content_headers(const std::string& md5) {
  return {"Content-Type: application/octet-stream", "Content-MD5: " + md5};
}

std::string completion_of(const Bucket::Upload& upload) {
  pugi::xml_document document;
  pugi::xml_node list = document.append_child("CompleteMultipartUpload");
  for (std::size_t i = 0; i < upload.parts.size(); ++i) {
    pugi::xml_node part = list.append_child("Part");
    part.append_child("PartNumber").text() = static_cast<unsigned>(i + 1);
    part.append_child("ETag").text() = upload.parts[i].etag.c_str();
  }
  struct Text final : pugi::xml_writer {
    void write(const void* data, std::size_t size) override {
      text.append(static_cast<const char*>(data), size);
    }
    std::string text;
  } text;
  document.save(text, "", pugi::format_raw);
  return std::move(text.text);
}

bool confirms_completion(const Answer& answer) {
  pugi::xml_document document;
  return answer.trouble.empty() && document.load_buffer(answer.body.data(), answer.body.size()) &&
         document.child("CompleteMultipartUploadResult");
}

}  // namespace

std::string Bucket::url_of(const std::string& key) const {
  ASPEN_ASSERT(!key.empty());
  return url_ + "/" + percent_encoded(key, Slashes::kept);
}

Result<Answer> Bucket::ask(const Request& request, const char* permission) {
  return result_of(exchange_.send(request), permission);
}

Result<Answer> Bucket::result_of(Answer answer, const char* permission) {
  const auto& credentials = exchange_.access().credentials;
  needs_restart_ = rejects_credentials(answer) && credentials && !credentials->renewable();
  if (answer.trouble.empty()) return answer;
  words_ = answer.trouble;
  if (answer.word == "AccessDenied")
    words_ += std::string(" (the request needs ") + permission + ")";
  return fail(code_of(answer), "the object store rejected the request",
              static_cast<unsigned>(answer.status));
}

tl::unexpected<Error> Bucket::bad_answer(const char* what) {
  words_ = what;
  return fail(Code::io_error, what);
}

Result<std::vector<Object>> Bucket::list(const std::string& prefix) {
  std::vector<Object> objects;
  std::string next;
  while (true) {
    Request request{"GET", url_ + "/"};
    if (!next.empty()) {
      request.query = "continuation-token=" + percent_encoded(next, Slashes::encoded) + "&";
    }
    request.query += "list-type=2&prefix=" + percent_encoded(prefix, Slashes::encoded);
    const auto answer = ask(request, "s3:ListBucket");
    if (!answer) return tl::unexpected<Error>(answer.error());
    pugi::xml_document document;
    const bool parsed = document.load_buffer(answer->body.data(), answer->body.size());
    const pugi::xml_node result = document.child("ListBucketResult");
    if (!parsed || !result) return bad_answer("cannot parse the server's object list");
    for (const pugi::xml_node entry : result.children("Contents")) {
      objects.push_back({entry.child_value("Key"), entry.child("Size").text().as_ullong()});
    }
    if (!result.child("IsTruncated").text().as_bool()) break;
    const std::string asked = std::exchange(next, result.child_value("NextContinuationToken"));
    // Taken for the whole list, its beginning would hide the newest backups.
    if (next.empty() || next == asked) {
      return bad_answer(
          "the server's object list is truncated and has no continuation token: the server must "
          "support ListObjectsV2");
    }
  }
  std::ranges::sort(objects, {}, &Object::key);
  return objects;
}

Result<std::uint64_t> Bucket::size_bytes(const std::string& key) {
  const auto answer = ask({"HEAD", url_of(key)}, "s3:GetObject");
  if (answer) return answer->length_bytes;
  // Only where content was asked for does the server say why.
  const bool said = answer.error().code == Code::not_found || answer.error().detail == 0;
  char first = 0;
  if (!said) ASPEN_MAYBE(read(key, 0, {&first, 1}).has_value());
  return tl::unexpected<Error>(answer.error());
}

Result<void> Bucket::read(const std::string& key, std::uint64_t offset, std::span<char> space) {
  ASPEN_ASSERT(!space.empty());
  Request request{"GET", url_of(key)};
  const std::string last = std::to_string(offset + space.size() - 1);
  request.headers.push_back("Range: bytes=" + std::to_string(offset) + "-" + last);
  request.answer_bytes_max = std::max(request.answer_bytes_max, space.size());
  const auto answer = ask(request, "s3:GetObject");
  if (!answer) return tl::unexpected<Error>(answer.error());
  if (answer->status != 206 || answer->body.size() != space.size()) {
    return bad_answer("the server did not return the requested byte range");
  }
  std::ranges::copy(answer->body, space.begin());
  return {};
}

Result<void> Bucket::put(const std::string& key, std::string_view content) {
  Request request{"PUT", url_of(key)};
  request.headers = content_headers(md5_base64(content));
  request.body = content;
  return ask(request, "s3:PutObject").map([](const Answer&) {});
}

Result<void> Bucket::remove(const std::string& key) {
  const auto answer = ask({"DELETE", url_of(key)}, "s3:DeleteObject");
  if (!answer && answer.error().code != Code::not_found) {
    return tl::unexpected<Error>(answer.error());
  }
  return {};
}

Result<Bucket::Upload> Bucket::begin(const std::string& key) {
  Request request{"POST", url_of(key), "uploads="};
  request.headers.emplace_back("Content-Type: application/octet-stream");
  const auto answer = ask(request, "s3:PutObject");
  if (!answer) return tl::unexpected<Error>(answer.error());
  pugi::xml_document document;
  const bool parsed = document.load_buffer(answer->body.data(), answer->body.size());
  const std::string id = document.child("InitiateMultipartUploadResult").child_value("UploadId");
  if (!parsed || id.empty()) return bad_answer("the server returned no upload id");
  return Upload{key, id};
}

Result<void> Bucket::add_part(Upload& upload, std::string_view content) {
  if (upload.parts.size() == parts_max) return bad_answer("the object is too large for the server");
  Request request{"PUT", url_of(upload.key)};
  request.query = "partNumber=" + std::to_string(upload.parts.size() + 1) + "&" + query_of(upload);
  std::string md5 = md5_base64(content);
  request.headers = content_headers(md5);
  request.body = content;
  auto answer = ask(request, "s3:PutObject");
  if (!answer) return tl::unexpected<Error>(answer.error());
  if (answer->etag.empty()) return bad_answer("the server returned no ETag for an uploaded part");
  upload.parts.push_back({std::move(answer->etag), std::move(md5), content.size()});
  return {};
}

Result<void> Bucket::complete(const Upload& upload) {
  ASPEN_ASSERT(!upload.parts.empty());
  const std::string body = completion_of(upload);
  Request request{"POST", url_of(upload.key), query_of(upload)};
  request.headers.emplace_back("Content-Type: application/xml");
  request.body = body;
  if (upload.exclusive) request.headers.emplace_back("If-None-Match: *");
  Answer answer = exchange_.send(request);
  if (upload.exclusive && (answer.status == 501 || answer.word == "NotImplemented")) {
    request.headers.pop_back();
    answer = exchange_.send(request);
  }
  if (confirms_completion(answer)) return {};
  // The store may have completed the upload without our learning it. A retry, which libcurl also
  // makes by itself on a closed connection, then gets NoSuchUpload or PreconditionFailed.
  const Result<bool> stored = holds(upload);
  if (stored && *stored) return {};
  if (answer.trouble.empty()) answer.trouble = "the server did not confirm the upload";
  if (!stored && (is_transient(answer) || answer.status == 404)) {
    answer.trouble += "; the object may exist, but checking it failed: " + words_;
  }
  return tl::unexpected<Error>(result_of(std::move(answer), "s3:PutObject").error());
}

// Compares content, because stores compute the ETag of an object in different ways.
Result<bool> Bucket::holds(const Upload& upload) {
  const auto size = size_bytes(upload.key);
  if (!size && size.error().code == Code::not_found) return false;
  if (!size) return tl::unexpected<Error>(size.error());
  std::uint64_t offset = 0;
  std::string content;
  for (const Upload::Part& part : upload.parts) {
    if (part.size_bytes == 0) continue;
    if (offset + part.size_bytes > *size) return false;
    content.resize(part.size_bytes);
    if (Result<void> got = read(upload.key, offset, content); !got) {
      return tl::unexpected<Error>(got.error());
    }
    if (md5_base64(content) != part.md5) return false;
    offset += part.size_bytes;
  }
  return offset == *size;
}

Result<void> Bucket::abandon(const Upload& upload) {
  const Request request{"DELETE", url_of(upload.key), query_of(upload)};
  return ask(request, "s3:AbortMultipartUpload").map([](const Answer&) {});
}

Result<std::vector<Bucket::Upload>> Bucket::uploads_older_than(const std::string& prefix,
                                                               std::chrono::seconds age) {
  // The store rejects signatures unless its clock is within minutes of ours.
  const UnixSeconds limit =
      std::chrono::system_clock::to_time_t(std::chrono::system_clock::now() - age);
  const auto parameter = [](const char* name, std::string_view value) {
    return value.empty() ? std::string() : name + percent_encoded(value, Slashes::encoded) + "&";
  };
  std::vector<Upload> uploads;
  Upload marker;
  for (int page = 0; page < upload_pages_max; ++page) {
    Request request{"GET", url_ + "/"};
    request.query = parameter("key-marker=", marker.key) + parameter("prefix=", prefix) +
                    parameter("upload-id-marker=", marker.id) + "uploads=";
    const auto answer = ask(request, "s3:ListBucketMultipartUploads");
    if (!answer) return tl::unexpected<Error>(answer.error());
    pugi::xml_document document;
    const bool parsed = document.load_buffer(answer->body.data(), answer->body.size());
    const pugi::xml_node result = document.child("ListMultipartUploadsResult");
    if (!parsed || !result)
      return bad_answer("cannot parse the server's list of multipart uploads");
    for (const pugi::xml_node entry : result.children("Upload")) {
      Upload upload{entry.child_value("Key"), entry.child_value("UploadId")};
      const auto began = parse_time(entry.child_value("Initiated"));
      // Without an id, the request that aborts an upload could delete the object.
      const bool named =
          !upload.id.empty() && !upload.key.empty() && upload.key.starts_with(prefix);
      if (named && began && *began <= limit) uploads.push_back(std::move(upload));
    }
    Upload next{result.child_value("NextKeyMarker"), result.child_value("NextUploadIdMarker")};
    const bool advances = next.key != marker.key || next.id != marker.id;
    if (!result.child("IsTruncated").text().as_bool() || !advances) break;
    marker = std::move(next);
  }
  return uploads;
}

}  // namespace aspen::backup::s3
