// The BackupStore of a prefix in an S3 bucket. A snapshot is a multipart upload, which S3 shows
// only once it is complete. It is verified while it is sent, and again by reading the object back.
//
// Bound: a SnapshotWriter buffers one part of 32 MiB.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node/backup/store.h"

namespace aspen::backup {

// Takes the endpoint and the credentials from the AWS environment variables: s3/access.h.
[[nodiscard]] Outcome<std::unique_ptr<BackupStore>> open_s3_store(
    const std::string& url, const std::optional<age::Keys>& keys, StoreUse use);

}  // namespace aspen::backup
