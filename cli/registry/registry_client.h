// Fetches a schema and its references from a Confluent-compatible registry.
//
// Source:   GET /schemas/ids/ID, /schemas/guids/GUID and /subjects/SUBJECT/versions/VERSION of its REST API.
// Bounds:   a request tries each URL once, and follows no redirect. A fetch starts no request after six
//           request timeouts. After no URL has responded, fetches fail at once for 10 seconds.
// Lifetime: the settings outlive it, and it outlives its calls.
// Threads:  one at a time. Calls on one reactor may overlap.
#pragma once

#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/aio/task.h"
#include "cli/decode/framing.h"
#include "cli/decode/schema.h"
#include "cli/registry/registry_settings.h"

namespace penstock::aio {
class AsioReactor;
}

namespace penstock::registry {

struct RegisteredSchema {
  std::int32_t id = 0;
  decode::SchemaSource source{};
};

// Returns the subject that Confluent's serializers use by default.
inline std::string subject_of(std::string_view topic, bool is_key) {
  return std::string(topic) + (is_key ? "-key" : "-value");
}

class RegistryClient {
 public:
  explicit RegistryClient(const RegistrySettings& settings) : settings_(settings) {}

  // Returns the error with which fetches fail at once, if any.
  std::optional<base::Error> outage(base::MonoTime now) const;

  // ERRORS: kNotFound, kPermissionDenied, kUnavailable, kCorrupt, kUnsupported, kLimitExceeded; those of
  // load_credentials().
  aio::Task<base::Result<decode::SchemaSource>> fetch(aio::AsioReactor& reactor, decode::SchemaId id);

  // The next two functions return a schema for encoding. Unlike fetch(), they include the references of a
  // JSON schema, and fail with kUnsupported if the schema has rules that apply to writes, such as field
  // encryption.
  aio::Task<base::Result<RegisteredSchema>> fetch_for_encoding(aio::AsioReactor& reactor, std::int32_t id);
  // Returns nothing only if the registry's own error code says that the subject does not exist.
  aio::Task<base::Result<std::optional<RegisteredSchema>>> fetch_latest(aio::AsioReactor& reactor,
                                                                        std::string subject);

 private:
  struct Fetch;
  enum class Purpose { kDecodeById, kEncodeById, kEncodeBySubject };

  // Only kEncodeBySubject sets the ID, and only it may return nothing.
  aio::Task<base::Result<std::optional<RegisteredSchema>>> fetch_path(aio::AsioReactor& reactor,
                                                                      std::string path, Purpose purpose);
  // Adds the references of the schema at `path`, and then the schema, under `name`.
  aio::Task<base::Result<>> add_schema(Fetch& fetch, std::string name, std::string path);
  aio::Task<base::Result<nlohmann::json>> get_json(Fetch& fetch, std::string path);
  aio::Task<base::Result<net::HttpClientResponse>> get(Fetch& fetch, const net::HttpUrl& url,
                                                       std::string path);

  const RegistrySettings& settings_;
  std::size_t preferred_url_ = 0;  // This one responded last.
  std::optional<base::Error> outage_;
  base::MonoTime outage_end_{};
};

}  // namespace penstock::registry
