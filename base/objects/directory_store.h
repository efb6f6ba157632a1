// An object store in a directory, with one file for each object. Several processes may share the directory.
//
// A put writes and syncs a file in .penstock-tmp, renames it, and syncs the folders above it. Later puts
// delete what a crash left in .penstock-tmp. A delete also removes the folders that it leaves empty.
//
// The directory must exist. If it does not, calls fail with kWrongBucket, so that a missing volume is not
// mistaken for missing objects. Symbolic links inside it are refused, not followed.
//
// Lifetime: the reactor, the disk and the random source outlive the store.
#pragma once

#include <memory>
#include <string>

#include "base/aio/reactor.h"
#include "base/disk.h"
#include "base/objects/object_store.h"
#include "base/random.h"

namespace penstock::objects {

// `prefix` is empty, or a valid key followed by a slash. `random` names the temporary files.
std::unique_ptr<ObjectStore> make_directory_store(aio::Reactor& reactor, base::Disk& disk,
                                                  base::Random& random, std::string directory,
                                                  std::string prefix);

}  // namespace penstock::objects
