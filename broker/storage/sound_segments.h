// What is known of sealed segments that were found whole, kept over restarts: when, and their digest.
//
// On disk:  scrub-checkpoint, docs/internals/formats/checkpoints.md.
// Threads:  values.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "broker/storage/log_view.h"

namespace penstock::storage {

struct KnownSegment {
  Offset base{0};
  SoundSegment sound;
  friend bool operator==(const KnownSegment&, const KnownSegment&) = default;
};

// By the name of the log: "orders-3".
using SoundSegments = std::map<std::string, std::vector<KnownSegment>>;

std::string encode_sound(const SoundSegments& sound);
// ERRORS: those of parse_checkpoint().
base::Result<SoundSegments> decode_sound(std::string_view text);

// Tells sealed segments of `view` what was known of them. A file that has changed since is another one, and
// stays unknown. Waits for the disk.
void recall_sound(const LogView& view, const std::vector<KnownSegment>& known);

}  // namespace penstock::storage
