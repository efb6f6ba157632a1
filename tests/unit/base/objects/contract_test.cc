#include "base/objects/directory_store.h"
#include "tests/support/memory_store.h"
#include "tests/unit/base/objects/store_contract.h"

namespace penstock::objects::test {
namespace {

std::unique_ptr<ObjectStore> open_directory(StoreHost& host, const std::string& prefix) {
  return make_directory_store(host.reactor(), host.disk, host.random, host.directory.path(), prefix);
}

std::unique_ptr<ObjectStore> open_memory(StoreHost& host, const std::string& prefix) {
  static testing::MemoryBucket bucket;
  return std::make_unique<testing::MemoryStore>(host.reactor(), bucket, prefix);
}

INSTANTIATE_TEST_SUITE_P(Directory, StoreContract, ::testing::Values(open_directory));
INSTANTIATE_TEST_SUITE_P(Memory, StoreContract, ::testing::Values(open_memory));

}  // namespace
}  // namespace penstock::objects::test
