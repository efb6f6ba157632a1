#include "cli/local/logs.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "cli/home/own_files.h"
#include "operator/doctor/rules/words.h"

namespace penstock::cli {

namespace fs = std::filesystem;

namespace {

constexpr std::int64_t kFollowBytesMax = 64 << 10;
constexpr std::size_t kExcerptLines = 10;

std::int64_t log_size(const fs::path& path) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  return error ? 0 : static_cast<std::int64_t>(size);
}

}  // namespace

LogFollower::LogFollower(std::string path) : path_(std::move(path)), position_(log_size(path_)) {}

LogFollower LogFollower::from_start(std::string path) {
  LogFollower follower(std::move(path));
  follower.position_ = 0;
  return follower;
}

std::vector<std::string> LogFollower::read_lines() {
  const std::int64_t size = log_size(path_);
  if (size < position_) position_ = 0;  // The log was rotated.
  if (size == position_) return {};
  position_ = std::max(position_, size - kFollowBytesMax);
  std::string text(static_cast<std::size_t>(size - position_), '\0');
  std::ifstream file(path_, std::ios::binary);
  file.seekg(position_).read(text.data(), std::ssize(text));
  std::vector<std::string> lines;
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = text.find('\n', begin)) != std::string::npos; begin = end + 1)
    lines.push_back(diagnosis::printable(std::string_view(text).substr(begin, end - begin)));
  position_ += static_cast<std::int64_t>(begin);
  return lines;
}

std::string LogFollower::excerpt() {
  const std::vector<std::string> lines = read_lines();
  if (lines.empty()) return "It wrote nothing to " + path_ + ".";
  std::string text = "The last lines of " + path_ + ":";
  for (std::size_t i = lines.size() - std::min(lines.size(), kExcerptLines); i < lines.size(); ++i)
    text += "\n    " + lines[i];
  return text;
}

void rotate_logs(const LocalHome& home, std::int64_t bytes_max) {
  for (const std::string& name : own_logs(home)) {
    const fs::path path = home.file(name);
    std::error_code ignored;
    const std::int64_t size = log_size(path);
    if (size <= bytes_max || fs::is_symlink(path, ignored)) continue;
    std::ifstream log(path, std::ios::binary);
    std::ofstream(path.string() + ".1", std::ios::binary) << log.seekg(size - bytes_max).rdbuf();
    // The log is emptied even if the copy failed, because the disk may be full.
    fs::resize_file(path, 0, ignored);
  }
}

}  // namespace penstock::cli
