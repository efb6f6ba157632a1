// What a fuzz target defines. quiet_main.cc runs it with libFuzzer, and plain_main.cc without.
#pragma once

#include <vector>

#include "base/bytes.h"

namespace penstock::testing {

void run_input(base::ByteReader& input);
// Returns valid inputs to start from. A target that has files for that need not define it.
std::vector<base::Bytes> make_seeds();

}  // namespace penstock::testing
