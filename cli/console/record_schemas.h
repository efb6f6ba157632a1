// Decodes records for the console, with the schema files and the registry that its options name. Nothing in a
// browser's request selects a schema or an address.
//
// A scan never waits for the registry. It notes the IDs that are not cached, and is repeated after fetch().
//
// Bounds:   one fetch() gets at most 200 schemas, and starts none after 5 seconds.
// Lifetime: the reactor and the options outlive it, and it outlives its calls.
// Threads:  decode() is for any thread, and the rest for the reactor.
#pragma once

#include <optional>
#include <set>

#include "cli/decode/schema_cache.h"
#include "cli/records/schema_options.h"
#include "cli/registry/registry_client.h"

namespace penstock::console {

class RecordSchemas {
 public:
  using Ids = std::set<decode::SchemaId>;

  RecordSchemas(aio::AsioReactor& reactor, const cli::SchemaOptions& options);

  bool empty() const { return options_.empty(); }
  // If the field's schema is not cached, its ID is added to `missing`, and the result has an error.
  std::optional<decode::DecodedField> decode(const decode::EncodedField& field, Ids& missing);
  // Caches each schema, or the reason why it could not be fetched.
  aio::Task<> fetch(Ids ids);

 private:
  aio::AsioReactor& reactor_;
  const cli::SchemaOptions& options_;
  const base::SystemClock clock_;
  decode::SchemaCache cache_{clock_};
  std::optional<registry::RegistryClient> client_;
};

}  // namespace penstock::console
