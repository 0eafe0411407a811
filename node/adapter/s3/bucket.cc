#include "node/adapter/s3/bucket.h"

#include <algorithm>
#include <pugixml.hpp>
#include <utility>

#include "node/base/assert.h"

namespace aspen::adapter::s3 {
namespace {

constexpr std::size_t parts_max = 10'000;  // S3's

Code code_of(const Answer& answer) noexcept {
  if (answer.status == 0 || answer.status == 429 || answer.status >= 500) return Code::unavailable;
  if (answer.status == 404) return Code::not_found;
  if (answer.status == 401 || answer.status == 403) return Code::permission_denied;
  return Code::io_error;
}

std::string query_of(const Bucket::Upload& upload) {
  return "uploadId=" + percent_encoded(upload.id, Slashes::encoded);
}

}  // namespace

std::string Bucket::url_of(const std::string& key) const {
  ASPEN_ASSERT(!key.empty());
  return url_ + "/" + percent_encoded(key, Slashes::kept);
}

Result<Answer> Bucket::ask(const Request& request) {
  Answer answer = exchange_.send(request);
  if (answer.trouble.empty()) return answer;
  words_ = answer.trouble;
  return fail(code_of(answer), "the object store refuses", static_cast<unsigned>(answer.status));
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
    const auto answer = ask(request);
    if (!answer) return tl::unexpected<Error>(answer.error());
    pugi::xml_document document;
    const bool parsed = document.load_buffer(answer->body.data(), answer->body.size());
    const pugi::xml_node result = document.child("ListBucketResult");
    if (!parsed || !result) return bad_answer("the server's list of objects cannot be read");
    for (const pugi::xml_node entry : result.children("Contents")) {
      objects.push_back({entry.child_value("Key"), entry.child("Size").text().as_ullong()});
    }
    if (!result.child("IsTruncated").text().as_bool()) break;
    const std::string asked = std::exchange(next, result.child_value("NextContinuationToken"));
    // Taken for the whole list, its beginning would hide the newest backups.
    if (next.empty() || next == asked) {
      return bad_answer(
          "the server's list of objects is not whole, and it names no next page: it has to serve "
          "ListObjectsV2");
    }
  }
  std::ranges::sort(objects, {}, &Object::key);
  return objects;
}

Result<std::uint64_t> Bucket::size_bytes(const std::string& key) {
  const auto answer = ask({"HEAD", url_of(key)});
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
  const auto answer = ask(request);
  if (!answer) return tl::unexpected<Error>(answer.error());
  if (answer->status != 206 || answer->body.size() != space.size()) {
    return bad_answer("the server gave another part of the object than was asked for");
  }
  std::ranges::copy(answer->body, space.begin());
  return {};
}

Result<void> Bucket::remove(const std::string& key) {
  const auto answer = ask({"DELETE", url_of(key)});
  if (!answer && answer.error().code != Code::not_found) {
    return tl::unexpected<Error>(answer.error());
  }
  return {};
}

Result<Bucket::Upload> Bucket::begin(const std::string& key) {
  Request request{"POST", url_of(key), "uploads="};
  request.headers.emplace_back("Content-Type: application/octet-stream");
  const auto answer = ask(request);
  if (!answer) return tl::unexpected<Error>(answer.error());
  pugi::xml_document document;
  const bool parsed = document.load_buffer(answer->body.data(), answer->body.size());
  const std::string id = document.child("InitiateMultipartUploadResult").child_value("UploadId");
  if (!parsed || id.empty()) return bad_answer("the server gave no id for the upload");
  return Upload{key, id};
}

Result<void> Bucket::add_part(Upload& upload, std::string_view content) {
  if (upload.parts.size() == parts_max) return bad_answer("the object is too large for the server");
  Request request{"PUT", url_of(upload.key)};
  request.query = "partNumber=" + std::to_string(upload.parts.size() + 1) + "&" + query_of(upload);
  request.headers.emplace_back("Content-Type: application/octet-stream");
  request.body = content;
  auto answer = ask(request);
  if (!answer) return tl::unexpected<Error>(answer.error());
  if (answer->etag.empty()) return bad_answer("the server gave no tag for a part of the upload");
  upload.parts.push_back(std::move(answer->etag));
  return {};
}

Result<void> Bucket::complete(const Upload& upload) {
  ASPEN_ASSERT(!upload.parts.empty());
  pugi::xml_document document;
  pugi::xml_node list = document.append_child("CompleteMultipartUpload");
  for (std::size_t i = 0; i < upload.parts.size(); ++i) {
    pugi::xml_node part = list.append_child("Part");
    part.append_child("PartNumber").text() = static_cast<unsigned>(i + 1);
    part.append_child("ETag").text() = upload.parts[i].c_str();
  }
  struct Text final : pugi::xml_writer {
    void write(const void* data, std::size_t size) override {
      text.append(static_cast<const char*>(data), size);
    }
    std::string text;
  } text;
  document.save(text, "", pugi::format_raw);
  Request request{"POST", url_of(upload.key), query_of(upload)};
  request.headers.emplace_back("Content-Type: application/xml");
  request.body = text.text;
  const auto answer = ask(request);
  if (!answer) return tl::unexpected<Error>(answer.error());
  return {};
}

Result<void> Bucket::abandon(const Upload& upload) {
  const auto answer = ask({"DELETE", url_of(upload.key), query_of(upload)});
  if (!answer) return tl::unexpected<Error>(answer.error());
  return {};
}

}  // namespace aspen::adapter::s3
