// An object store in a container of Azure Blob Storage. Programs open it through
// kafka/objects/store_factory.h.
#pragma once

#include <memory>
#include <string>

#include "base/objects/object_store.h"
#include "base/objects/settings.h"
#include "base/rest/environment.h"

namespace penstock::objects::azure {

// `prefix` is empty or ends with a slash. No connection is opened before the first call.
std::unique_ptr<ObjectStore> make_azure_store(const rest::Environment& environment,
                                              const AzureSettings& settings, std::string prefix);

}  // namespace penstock::objects::azure
