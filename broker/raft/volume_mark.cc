#include "broker/raft/volume_mark.h"

namespace penstock::raft {
namespace {

constexpr std::string_view kMarkFileName = "/volume";
constexpr std::int64_t kMarkBytesMax = 4096;

}  // namespace

base::Result<bool> is_copy(base::Disk& disk, const std::string& directory, const Identify& identify) {
  if (!identify) return false;
  const std::string path = directory + std::string(kMarkFileName);
  if (disk.exists(path)) {
    TRY_ASSIGN(const auto content, base::read_file(disk, path, kMarkBytesMax));
    const std::string own = identify(path);
    // Without a name nothing can be said; an empty file was being marked when the machine lost power.
    if (own.empty() || !content.empty()) return !own.empty() && base::as_text(content) != own;
  }
  TRY(mark_volume(disk, directory, identify));
  return false;
}

base::Result<> mark_volume(base::Disk& disk, const std::string& directory, const Identify& identify) {
  const std::string path = directory + std::string(kMarkFileName);
  // In place: with a rename it would be another file.
  TRY_ASSIGN(const auto file, disk.open(path, base::OpenMode::kTruncate));
  const std::string own = identify(path);
  TRY(file->write_at(0, base::as_bytes(own)));
  return file->sync();
}

}  // namespace penstock::raft
