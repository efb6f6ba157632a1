// What the page may ask: POST /api/NAME with a JSON object. Every call is made as the session's user, and
// keeps nothing behind its answer. They are the page's own, and change with it.
//
// Threads: the reactor. ERRORS of all: kInvalidArgument for a bad value; kPermissionDenied, kNotFound and the
// like as the brokers answer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/console/balancing_source.h"
#include "cli/console/record_schemas.h"
#include "cli/console/watcher.h"
#include "cli/view/json.h"

namespace penstock::console {

class BackupSource;

using view::Json;
using Answer = aio::Task<base::Result<Json>>;

// A call that did nothing because the user must confirm it returns this field and `error`, with status 428.
inline constexpr const char* kNeedsConfirmation = "needsConfirmation";

// All of it outlives the call.
struct Call {
  aio::Reactor& reactor;
  base::Random& random;
  Session& session;
  kafka::AdminClient& admin;  // The session's.
  const Watcher& watcher;
  const Json& values;
  bool may_describe;  // The cluster.
  BalancingSource& balancing;
  BackupSource& backups;
  RecordSchemas& schemas;
  const std::string& login_options;  // See Settings.
};

// Of what a browser has sent, so of any type. None when it is missing or no string.
std::optional<std::string> text_in(const Json& values, const char* name);
base::Result<std::string> needed_text(const Json& values, const char* name);
base::Result<std::int64_t> needed_number(const Json& values, const char* name, std::int64_t low,
                                         std::int64_t high);
// Null when it is missing.
const Json& value_in(const Json& values, const char* name);

// cluster_calls.cc. Brokers and the health of partitions; with `withMap`, partitions one by one, and disks.
Answer cluster_call(const Call& call);
// Plots and events, for those who may describe the cluster.
Answer pulse_call(const Call& call);
// What `penstock doctor` would say, for the same people: findings name users and clients.
Answer findings_call(const Call& call);
Answer configs_call(const Call& call);
Answer groups_call(const Call& call);
Answer group_call(const Call& call);
Answer transactions_call(const Call& call);

// traffic_calls.cc. The first returns what `penstock top` shows, in the order `sort`. The second returns
// pairs of a broker and its bytes, and with `withTopics` the same for all topics.
Answer traffic_call(const Call& call);
Answer sizes_call(const Call& call);

// acl_calls.cc and backup_calls.cc. Both return only `authorized` to a user who may not describe the cluster.
Answer acls_call(const Call& call);
Answer backups_call(const Call& call);

// connector_calls.cc. Both read Kafka Connect's status topics (connect_reader.h). The list has no traces.
Answer connectors_call(const Call& call);
Answer connector_trace_call(const Call& call);

// reset_preview.cc and reset_apply.cc. These are the two steps of an offset reset (reset_state.h).
Answer reset_preview_call(const Call& call);
Answer reset_call(const Call& call);

// topic_calls.cc. A short row of each topic, from one request; and what costs more, of some.
Answer topics_call(const Call& call);
Answer topic_sizes_call(const Call& call);
Answer topic_call(const Call& call);
// Of each partition, the first offset from a time on.
Answer offsets_call(const Call& call);

// record_calls.cc. One step of a search (record_scan.h).
Answer records_call(const Call& call);
// The request names a record instead of a schema ID, so that the topic's ACLs apply.
Answer record_schema_call(const Call& call);

// produce_calls.cc. Returns `key` and `value`, each null, {problem}, or a schema (topic_schemas.h).
Answer produce_schemas_call(const Call& call);
// With `keySchema` or `valueSchema`, which may have an `id` and a `message`, that part is JSON to encode.
// Unless `confirmRaw` is true, a raw part that has or may have a schema is refused.
Answer produce_call(const Call& call);

}  // namespace penstock::console
