#include "base/objects/object_files.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include <fmt/core.h>

#include "base/text.h"

namespace penstock::objects {

namespace {

// A concurrent delete can remove an empty folder between its creation and the rename into it.
constexpr int kRenameAttemptsMax = 20;

// Returns "a/b/" for "a/b/c" and for "a/b/c/", and "" for "a".
std::string folder_above(std::string_view name) {
  return std::string(name.substr(0, base::trim_end(name, "/").rfind('/') + 1));
}

std::string without_slash(const std::string& path) {
  return path.size() > 1 ? path.substr(0, path.size() - 1) : path;
}

// base::Disk follows links and cannot remove only an empty folder, so these two calls bypass it.
std::filesystem::file_type type_of_path(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::symlink_status(path, ignored).type();
}
bool remove_if_empty(const std::string& folder) { return ::rmdir(folder.c_str()) == 0; }

}  // namespace

struct ObjectFiles::Listing {
  const ListRequest& request;
  ListPage page{};
  std::string last{};

  // Returns false if the page is full, and then ends the listing.
  bool admit(const std::string& name) {
    if (std::ssize(page.objects) + std::ssize(page.folders) == request.entries_max) {
      page.next_page_token = last;
      return false;
    }
    last = name;
    return true;
  }
};

ObjectFiles::ObjectFiles(base::Disk& disk, std::string directory)
    : disk_(disk), root_(std::string(base::trim_end(directory, "/")) + "/") {}

std::unexpected<StoreError> ObjectFiles::failure(const base::Error& error) {
  if (error.code() == base::Errc::kNoSpace) return store_failure(Fault::kFull, error.what());
  if (error.code() == base::Errc::kPermissionDenied) return store_failure(Fault::kDenied, error.what());
  return store_failure(Fault::kUnavailable, error.what());
}

StoreResult<> ObjectFiles::check_path(const std::string& name) const {
  if (!disk_.exists(without_slash(root_)) ||
      type_of_path(without_slash(root_)) == std::filesystem::file_type::regular) {
    return store_failure(Fault::kWrongBucket, fmt::format("directory {} does not exist", root_));
  }
  for (std::string part = name; !part.empty(); part = folder_above(part)) {
    const std::string path = root_ + std::string(base::trim_end(part, "/"));
    if (type_of_path(path) == std::filesystem::file_type::symlink)
      return store_failure(Fault::kDenied, fmt::format("refusing to follow the symbolic link {}", path));
  }
  return {};
}

StoreResult<ObjectFiles::OpenObject> ObjectFiles::open(const std::string& name) const {
  TRY(check_path(name));
  const std::string path = root_ + name;
  auto file = disk_.open(path, base::OpenMode::kRead);
  const bool is_absent = file ? type_of_path(path) == std::filesystem::file_type::directory
                              : file.error().code() == base::Errc::kNotFound || !disk_.exists(path);
  if (is_absent) return store_failure(Fault::kNotFound, "the object does not exist");
  if (!file) return failure(file.error());
  const auto size_bytes = (*file)->size();
  if (!size_bytes) return failure(size_bytes.error());
  return OpenObject{std::move(*file), *size_bytes};
}

StoreResult<ObjectInfo> ObjectFiles::stat(const std::string& name) const {
  TRY_ASSIGN(const OpenObject object, open(name));
  const auto modified_ms = disk_.modified_ms(root_ + name);
  if (modified_ms) return ObjectInfo{name, object.size_bytes, *modified_ms};
  if (modified_ms.error().code() != base::Errc::kNotFound) return failure(modified_ms.error());
  return store_failure(Fault::kNotFound, "the object does not exist");
}

StoreResult<ListPage> ObjectFiles::list(const ListRequest& request) const {
  Listing listing{request};
  TRY(visit(request.prefix.substr(0, request.prefix.rfind('/') + 1), listing));
  return std::move(listing.page);
}

StoreResult<> ObjectFiles::visit(const std::string& folder, Listing& listing) const {
  TRY(check_path(folder));
  const std::string path = without_slash(root_ + folder);
  const auto entries = disk_.list(path);
  if (!entries) {
    const bool is_absent = entries.error().code() == base::Errc::kNotFound || !disk_.exists(root_ + folder);
    if (is_absent && !folder.empty()) return {};
    return failure(entries.error());
  }
  // With its slash, a folder sorts where its keys do.
  std::vector<std::string> names;
  for (const base::DirectoryEntry& entry : *entries) {
    const std::string name = folder + entry.name + (entry.is_directory ? "/" : "");
    if (name.starts_with(listing.request.prefix) && validate_key(entry.name)) names.push_back(name);
  }
  std::ranges::sort(names);
  for (const std::string& name : names) {
    if (!listing.page.next_page_token.empty()) break;
    TRY(visit_entry(name, listing));
  }
  return {};
}

StoreResult<> ObjectFiles::visit_entry(const std::string& name, Listing& listing) const {
  const ListRequest& request = listing.request;
  const bool is_folder = name.ends_with('/');
  const bool is_after_token = name > request.page_token;
  if (is_folder && !request.groups_folders)
    return is_after_token || request.page_token.starts_with(name) ? visit(name, listing) : StoreResult<>();
  if (!is_after_token) return {};
  if (is_folder) {
    // As in S3, a folder exists only while it contains an object.
    TRY_ASSIGN(const ListPage inside, list({.prefix = name, .entries_max = 1}));
    if (!inside.objects.empty() && listing.admit(name)) listing.page.folders.push_back(name);
    return {};
  }
  auto info = stat(name);
  if (!info && info.error().fault() != Fault::kNotFound) return std::unexpected(info.error());
  if (info && listing.admit(name)) listing.page.objects.push_back(std::move(*info));
  return {};
}

StoreResult<> ObjectFiles::remove(const std::string& name) const {
  TRY(check_path(name));
  const std::string path = root_ + name;
  if (type_of_path(path) == std::filesystem::file_type::directory) return {};
  if (const auto removed = disk_.remove(path); !removed && disk_.exists(path))
    return failure(removed.error());
  // The sync also runs for an absent file, because an earlier delete may have failed before its sync.
  std::string folder = folder_above(name);
  while (true) {
    if (folder.empty() || !remove_if_empty(root_ + folder)) {
      const auto synced = disk_.sync_directory(without_slash(root_ + folder));
      if (synced) return {};
      const bool is_absent = synced.error().code() == base::Errc::kNotFound || !disk_.exists(root_ + folder);
      if (folder.empty() || !is_absent) return failure(synced.error());
    }
    folder = folder_above(folder);
  }
}

StoreResult<std::unique_ptr<base::File>> ObjectFiles::create_temporary(const std::string& unique_name) const {
  const std::string folder(kTemporaryFolder);
  TRY(check_path(folder));
  if (const auto created = disk_.create_directories(root_ + folder); !created)
    return failure(created.error());
  auto file = disk_.open(fmt::format("{}{}/{}", root_, folder, unique_name), base::OpenMode::kCreateNew);
  if (!file) return failure(file.error());
  return std::move(*file);
}

StoreResult<> ObjectFiles::publish(base::File& temporary, const std::string& name) const {
  TRY(check_path(name));
  if (const auto synced = temporary.sync(); !synced) return failure(synced.error());
  for (int attempt = 1;; ++attempt) {
    auto renamed = disk_.create_directories(without_slash(root_ + folder_above(name)));
    if (renamed) renamed = disk_.rename(temporary.path(), root_ + name);
    if (renamed) break;
    if (renamed.error().code() != base::Errc::kNotFound || attempt == kRenameAttemptsMax)
      return failure(renamed.error());
  }
  // Another put may have created any of these folders, and not have synced its parent yet.
  for (std::string folder = name; !folder.empty();) {
    folder = folder_above(folder);
    const auto synced = disk_.sync_directory(without_slash(root_ + folder));
    if (!synced) return failure(synced.error());
  }
  return {};
}

void ObjectFiles::discard(const base::File& temporary) const { (void)disk_.remove(temporary.path()); }

void ObjectFiles::discard_temporaries(std::int64_t modified_before_ms) const {
  const std::string folder(kTemporaryFolder);
  if (!check_path(folder)) return;
  const auto entries = disk_.list(root_ + folder);
  if (!entries) return;
  for (const base::DirectoryEntry& entry : *entries) {
    const std::string path = fmt::format("{}{}/{}", root_, folder, entry.name);
    const auto modified_ms = disk_.modified_ms(path);
    if (modified_ms && *modified_ms < modified_before_ms) (void)disk_.remove(path);
  }
}

}  // namespace penstock::objects
