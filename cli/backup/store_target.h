// A BackupTarget that reads a bucket or a directory itself, so it needs no cluster. It lists, describes,
// verifies and deletes backups.
#pragma once

#include <memory>
#include <string>

#include "base/objects/settings.h"
#include "cli/backup/target.h"

namespace penstock::cli::backups {

// Each field is the value of an option, and all but the location may be empty.
struct StoreOptions {
  std::string location{};  // It is the URL of a bucket or the path of a directory, with the prefix.
  std::string endpoint{};
  std::string region{};
  std::string ca_file{};
  std::string checksum{};
  std::string addressing{};
};

// Returns the variables of this process, and for S3 those of the AWS profile. ERRORS: those of reading the
// profile.
base::Result<base::Properties> store_variables(const StoreOptions& options);

// `environment` is the result of store_variables(). It gives the credentials and the default endpoint and
// region. ERRORS: kInvalidArgument.
base::Result<objects::StoreSettings> store_settings_of(const StoreOptions& options,
                                                       const base::Properties& environment);

// Does not contact the store. ERRORS: those of loading the CA file.
base::Result<std::unique_ptr<BackupTarget>> open_store_target(Runtime runtime,
                                                              objects::StoreSettings settings,
                                                              const Following& following);

}  // namespace penstock::cli::backups
