// The files of a directory store. A name is a path below the directory: the store's prefix and a valid key.
//
// Threads: every function blocks, and may run on several threads at once.
// Lifetime: the disk outlives it.
#pragma once

#include <memory>
#include <string>

#include "base/disk.h"
#include "base/objects/object_store.h"

namespace penstock::objects {

class ObjectFiles {
 public:
  struct OpenObject {
    std::unique_ptr<base::File> file;
    std::int64_t size_bytes = 0;
  };

  ObjectFiles(base::Disk& disk, std::string directory);

  // This ends with a slash.
  const std::string& root() const { return root_; }
  // Returns the store's error for an error of the disk.
  static std::unexpected<StoreError> failure(const base::Error& error);

  StoreResult<OpenObject> open(const std::string& name) const;
  StoreResult<ObjectInfo> stat(const std::string& name) const;
  // The request and the page have names in place of keys.
  StoreResult<ListPage> list(const ListRequest& request) const;
  StoreResult<> remove(const std::string& name) const;

  StoreResult<std::unique_ptr<base::File>> create_temporary(const std::string& unique_name) const;
  // Makes the temporary file durable under `name`.
  StoreResult<> publish(base::File& temporary, const std::string& name) const;
  // These ignore errors, because a later put tries again.
  void discard(const base::File& temporary) const;
  void discard_temporaries(std::int64_t modified_before_ms) const;

 private:
  struct Listing;

  StoreResult<> check_path(const std::string& name) const;
  StoreResult<> visit(const std::string& folder, Listing& listing) const;
  StoreResult<> visit_entry(const std::string& name, Listing& listing) const;

  base::Disk& disk_;
  const std::string root_;
};

}  // namespace penstock::objects
