// libFuzzer's entry points for targets whose code logs what it refuses: an input is no event worth a line.
#include <cstdlib>
#include <fstream>
#include <string>

#include "base/log.h"
#include "tests/fuzz/run_input.h"

[[gnu::weak]] std::vector<penstock::base::Bytes> penstock::testing::make_seeds() { return {}; }

extern "C" int LLVMFuzzerInitialize(int*, char***) {
  penstock::base::set_log_level(penstock::base::LogLevel::kError);
  const char* directory = std::getenv("PENSTOCK_FUZZ_WRITE_SEEDS");
  if (directory == nullptr) return 0;
  int number = 0;
  for (const penstock::base::Bytes& seed : penstock::testing::make_seeds()) {
    std::ofstream(std::string(directory) + "/seed-" + std::to_string(number++), std::ios::binary)
        << penstock::base::as_text(seed);
  }
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  penstock::base::ByteReader input({data, size});
  penstock::testing::run_input(input);
  return 0;
}
