// Views as JSON, as `-o json` prints them. Names are in camelCase; what is not known is null.
//
// Names of groups and clients are whatever bytes a client sent: write JSON with text_of().
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/view/groups.h"
#include "kafka/client/cluster.h"
#include "kafka/client/configs.h"

namespace penstock::view {

using Json = nlohmann::json;

// id, host, port, rack, fenced, answers, leaders, replicas, replicasOutOfSync, bytes,
// logDirs[] of path, error, bytes, totalBytes, usableBytes.
Json json_of(const Broker& broker);
// leader, epoch, highWatermark, nodes[] of id, voter, lag, lastFetchMs.
Json json_of(const Quorum& quorum);

// name, id, internal, partitionCount, replicationFactor, minInSync, health, records, bytes.
Json summary_of(const Topic& topic);
// That, and partitions[] of partition, leader, leaderEpoch, replicas[], inSync[], offline[], adding[],
// removing[], health, startOffset, endOffset, bytes, replicaBytes{BROKER: bytes}.
Json json_of(const Topic& topic);

// id, type, protocol, state, assignor, coordinator, memberCount, topics[], lag.
Json summary_of(const Group& group);
// That, and members[] of id, instanceId, clientId, host, partitions[] of topic, partition; and partitions[]
// of topic, partition, committed, startOffset, endOffset, lag, member (its id), memberCount.
// Groups that are not classic have values for epoch, targetEpoch, and their members' epoch and
// targetPartitions[]. A streams group also has topology, and its members have processId, tasks and
// targetTasks.
Json json_of(const Group& group);

// name, value, source, sensitive, readOnly, synonyms[] of name, value, source.
Json json_of(const Config& config);
// A list of what, broker, code, why.
Json json_of(const Gaps& gaps);

// Bytes that are not UTF-8 become U+FFFD. `indent` of -1: on one line.
std::string text_of(const Json& json, int indent = -1);

}  // namespace penstock::view
