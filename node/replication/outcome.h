// Replication reports results and progress, and retries, as the backup library does.
#pragma once

#include "node/backup/cluster_calls.h"
#include "node/backup/failure.h"
#include "node/backup/meter.h"

namespace aspen::replication {

using backup::current_header;
using backup::Failure;
using backup::file_failure;
using backup::Measure;
using backup::Meter;
using backup::Outcome;
using backup::Progress;
using backup::refusal;
using backup::retry_transient;

}  // namespace aspen::replication
