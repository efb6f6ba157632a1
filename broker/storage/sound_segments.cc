#include "broker/storage/sound_segments.h"

#include <fmt/format.h>

#include "broker/storage/checkpoint_file.h"
#include "broker/storage/flipped_bit.h"

namespace penstock::storage {

std::string encode_sound(const SoundSegments& sound) {
  std::string lines;
  std::size_t count = 0;
  for (const auto& [log, segments] : sound) {
    for (const auto& [base, of] : segments) {
      ++count;
      lines += fmt::format("{} {} {} {} {}\n", log, base, of.checked_ms,
                           static_cast<std::int64_t>(of.digest.content()),
                           static_cast<std::int64_t>(of.digest.places()));
    }
  }
  return format_checkpoint_with_checksum(count, lines);
}

base::Result<SoundSegments> decode_sound(std::string_view text) {
  bool is_corrected = false;
  TRY_ASSIGN(const auto entries, parse_checkpoint(text, 5, &is_corrected));
  if (is_corrected) report_correction("scrub-checkpoint");
  SoundSegments sound;
  for (const auto& entry : entries) {
    TRY_ASSIGN(const std::int64_t base, parse_number(entry[1]));
    TRY_ASSIGN(const std::int64_t checked_ms, parse_number(entry[2]));
    TRY_ASSIGN(const std::int64_t content, parse_number(entry[3]));
    TRY_ASSIGN(const std::int64_t places, parse_number(entry[4]));
    const auto digest =
        SegmentDigest::of(static_cast<std::uint64_t>(content), static_cast<std::uint64_t>(places));
    sound[entry[0]].push_back({Offset(base), {.digest = digest, .checked_ms = checked_ms}});
  }
  return sound;
}

void recall_sound(const LogView& view, const std::vector<KnownSegment>& known) {
  for (const KnownSegment& of : known) {
    const std::size_t i = view.sealed_segments.count_until(of.base);
    if (i == 0) continue;
    const Segment& segment = *view.sealed_segments[i - 1];
    if (segment.base() != of.base || segment.known_sound()) continue;
    const auto modified_ms = segment.log_files()->disk.modified_ms(segment.path());
    if (modified_ms && *modified_ms <= of.sound.checked_ms) segment.note_sound(of.sound);
  }
}

}  // namespace penstock::storage
