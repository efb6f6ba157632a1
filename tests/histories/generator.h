// Generates a history from a seed. It uses few names, so that the resources meet each other often.
#pragma once

#include <cstdint>

#include "tests/histories/history.h"

namespace penstock::histories {

void run_generated(History& history, std::uint64_t seed);
// Does the same with the settings of topics, on several brokers.
void run_generated_settings(History& history, std::uint64_t seed);

}  // namespace penstock::histories
