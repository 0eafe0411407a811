#include "node/storage/data_directory/file_identity_store.h"

#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/small_file.h"

namespace aspen::data_directory {

Result<Identity> FileIdentityStore::load_file(const char* name) {
  return read_small_file(files_, path_ + "/" + name).and_then(decode_identity);
}

Result<Identity> FileIdentityStore::load() {
  return load_file(identity_file);
}
Result<Identity> FileIdentityStore::load_plan() {
  return load_file(plan_file);
}
Result<void> FileIdentityStore::save(const Identity& identity) {
  return write_small_file(files_, path_ + "/" + identity_file, encode(identity));
}
Result<void> FileIdentityStore::save_plan(const Identity& plan) {
  return write_small_file(files_, path_ + "/" + plan_file, encode(plan));
}

}  // namespace aspen::data_directory
