// Decodes records for the console, with the schema files and the registry that its options name. Nothing in a
// browser's request selects a file or an address.
//
// A scan never waits for the registry. It notes the IDs that are not cached, and is repeated after fetch().
//
// Bounds:   one fetch() gets at most 200 schemas, and starts none after 5 seconds. The cache bounds the
//           requests for IDs that do not exist.
// Lifetime: the reactor and the options outlive it, and it outlives its calls.
// Threads:  decode() and cached() are for any thread, and the rest for the reactor.
#pragma once

#include <optional>
#include <set>

#include <nlohmann/json_fwd.hpp>

#include "cli/decode/schema_cache.h"
#include "cli/records/schema_options.h"
#include "cli/registry/registry_client.h"

namespace penstock::console {

struct WriteSchema {
  decode::SharedSchema schema;
  std::optional<std::int32_t> id{};
  std::string origin{};   // This tells the user where the schema was found.
  std::string message{};  // If set, recent records have this Protobuf message.
  bool needs_id = false;  // The topic's records have a schema ID, which a schema file does not supply.
};

class RecordSchemas {
 public:
  using Ids = std::set<decode::SchemaId>;

  RecordSchemas(aio::AsioReactor& reactor, const cli::SchemaOptions& options);

  bool empty() const { return options_.empty(); }
  bool has_registry() const { return client_.has_value(); }
  const decode::SchemaFiles& files() const { return options_.files; }

  // If the field's schema is not cached, its ID is added to `missing`, and the result has an error.
  std::optional<decode::DecodedField> decode(const decode::EncodedField& field, Ids& missing);
  // Caches each schema, or the reason why it could not be fetched.
  aio::Task<> fetch(Ids ids);
  base::Result<decode::SharedSchema> cached(const decode::SchemaId& id);
  // Returns {type, messages, texts: [{name, text}]}. The schema's own text comes first, and has no name.
  aio::Task<nlohmann::json> describe(decode::SharedSchema schema);

  // These two bypass the cache, and have the errors of RegistryClient. REQUIRES: has_registry().
  aio::Task<base::Result<WriteSchema>> fetch_for_encoding(std::int32_t id);
  aio::Task<base::Result<std::optional<WriteSchema>>> fetch_latest(std::string subject);

 private:
  aio::Task<base::Result<WriteSchema>> compile(registry::RegisteredSchema registered, std::string origin);

  aio::AsioReactor& reactor_;
  const cli::SchemaOptions& options_;
  const base::SystemClock clock_;
  decode::SchemaCache cache_{clock_};
  std::optional<registry::RegistryClient> client_;
};

}  // namespace penstock::console
