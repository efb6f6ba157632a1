// The verbs of the nouns that are also tools of Kafka; each is in the file of its name.
//
// Threads: constants.
#pragma once

#include <span>

#include "cli/framework/command.h"

namespace penstock::cli {

std::span<const Verb> topic_verbs();
std::span<const Verb> group_verbs();
std::span<const Verb> config_verbs();

}  // namespace penstock::cli
