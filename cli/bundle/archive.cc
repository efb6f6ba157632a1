#include "cli/bundle/archive.h"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>

#include <fmt/format.h>

namespace penstock::cli {

namespace {

constexpr std::size_t kBlockBytes = 512;

base::Result<std::string> header_of(const std::string& path, std::size_t bytes, std::int64_t wall_ms) {
  const std::size_t slash = path.rfind('/');
  const std::string folder = slash == std::string::npos ? "" : path.substr(0, slash);
  const std::string name = path.substr(slash + 1);
  if (name.size() > 100 || folder.size() > 155)
    return base::fail(base::Errc::kInvalidArgument, path + " exceeds the tar format's limit on path length");
  std::string header(kBlockBytes, '\0');
  const auto put = [&header](std::size_t at, std::string_view text) {
    header.replace(at, text.size(), text);
  };
  put(0, name);
  put(100, "0000600");
  put(108, "0000000");  // The owner, and the group.
  put(116, "0000000");
  put(124, fmt::format("{:011o}", bytes));
  put(136, fmt::format("{:011o}", wall_ms / 1000));
  put(148, "        0");  // The checksum counts as blanks; a plain file.
  put(257, "ustar");
  put(263, "00");
  put(345, folder);
  unsigned sum = 0;
  for (const char c : header) sum += static_cast<unsigned char>(c);
  put(148, fmt::format("{:06o}{}", sum, '\0'));
  return header;
}

}  // namespace

base::Result<> write_archive(const std::string& path, const ArchiveFiles& files, std::int64_t wall_ms) {
  std::string tar;
  for (const auto& [name, text] : files) {
    TRY_ASSIGN(const std::string header, header_of(name, text.size(), wall_ms));
    tar.append(header).append(text).append((kBlockBytes - text.size() % kBlockBytes) % kBlockBytes, '\0');
  }
  tar.append(2 * kBlockBytes, '\0');
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0) return base::fail(base::Error::from_errno(errno, "Failed to create " + path));
  const gzFile file = ::gzdopen(descriptor, "wb");
  const bool is_written = file != nullptr && ::gzfwrite(tar.data(), 1, tar.size(), file) == tar.size();
  const bool is_closed = file != nullptr ? ::gzclose(file) == Z_OK : ::close(descriptor) == 0;
  if (is_written && is_closed) return {};
  const base::Error error = base::Error::from_errno(errno == 0 ? EIO : errno, "Failed to write " + path);
  ::unlink(path.c_str());
  return base::fail(error);
}

}  // namespace penstock::cli
