// Opens the object store that the settings describe. It is here, not in base/objects, because it needs
// kafka/tls.
//
// Threads: immutable, so any. Each reactor opens its own store.
#pragma once

#include <memory>

#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "base/disk.h"
#include "base/objects/object_store.h"
#include "base/objects/settings.h"
#include "base/random.h"

namespace penstock::kafka {

class TlsContext;

class StoreFactory {
 public:
  // Loads the trusted CAs, so it blocks. It does not contact the store; base/objects/check.h does that.
  // ERRORS: those of reading and parsing the CA file.
  static base::Result<StoreFactory> create(objects::StoreSettings settings, base::Disk& disk);

  const std::string& prefix() const { return settings_.prefix; }
  // Returns null unless the store is a directory.
  const objects::DirectorySettings* directory() const {
    return std::get_if<objects::DirectorySettings>(&settings_.backend);
  }
  // Returns a factory for the whole bucket or directory.
  StoreFactory without_prefix() const;

  // `transport` is plain TCP. The arguments outlive the store, but the factory need not.
  std::unique_ptr<objects::ObjectStore> open(aio::Reactor& reactor, aio::Transport& transport,
                                             base::Disk& disk, base::Random& random) const;

 private:
  explicit StoreFactory(objects::StoreSettings settings) : settings_(std::move(settings)) {}

  objects::StoreSettings settings_;
  std::shared_ptr<const TlsContext> tls_;  // It is null for a directory.
};

}  // namespace penstock::kafka
