#include "cli/view/json.h"

#include <nlohmann/json.hpp>

namespace penstock::view {

namespace {

template <typename T>
Json or_null(const std::optional<T>& value) {
  return value ? Json(*value) : Json();
}

Json unless_empty(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json json_of(const Topic& topic, const Partition& partition) {
  Json json;
  json["partition"] = partition.index;
  json["leader"] = or_null(partition.leader);
  json["leaderEpoch"] = partition.leader_epoch;
  json["replicas"] = partition.replicas;
  json["inSync"] = partition.in_sync;
  json["offline"] = partition.offline;
  json["adding"] = partition.adding;
  json["removing"] = partition.removing;
  json["health"] = health_name(topic.health_of(partition));
  json["startOffset"] = or_null(partition.start_offset);
  json["endOffset"] = or_null(partition.end_offset);
  json["bytes"] = or_null(partition.bytes());
  Json& sizes = json["replicaBytes"] = Json::object();
  for (const auto& [broker, bytes] : partition.replica_bytes) sizes[std::to_string(broker)] = bytes;
  return json;
}

Json json_of(const TopicPartition& where) { return {{"topic", where.topic}, {"partition", where.partition}}; }

Json partitions_json(const std::set<TopicPartition>& partitions) {
  Json json = Json::array();
  for (const TopicPartition& where : partitions) json.push_back(json_of(where));
  return json;
}

Json task_list_json(const std::vector<SubtopologyTasks>& tasks) {
  Json json = Json::array();
  for (const SubtopologyTasks& one : tasks) {
    for (const std::int32_t partition : one.partitions)
      json.push_back({{"subtopology", one.subtopology}, {"partition", partition}});
  }
  return json;
}

Json tasks_json(const StreamsTasks& tasks) {
  return {{"active", task_list_json(tasks.active)},
          {"standby", task_list_json(tasks.standby)},
          {"warmup", task_list_json(tasks.warmup)}};
}

Json json_of(const Group& group, const GroupMember& member) {
  Json json = {{"id", member.id}, {"clientId", member.client_id}, {"host", member.host}};
  json["instanceId"] = unless_empty(member.instance_id);
  json["partitions"] = partitions_json(member.assigned);
  json["epoch"] = or_null(member.epoch);
  json["targetPartitions"] =
      member.epoch && group.kind != GroupKind::kShare ? partitions_json(member.target) : Json();
  if (!member.streams) return json;
  json["processId"] = member.streams->process_id;
  json["tasks"] = tasks_json(member.streams->tasks);
  json["targetTasks"] = tasks_json(member.streams->target_tasks);
  return json;
}

void add_lag_time(const std::optional<LagTime>& time, Json& json) {
  json["lagSeconds"] = time ? Json(static_cast<double>(time->ms) / 1000) : Json();
  json["lagSecondsAtLeast"] = time && time->is_least;
}

Json value_of(const ConfigValue& config) {
  return {{"name", config.name}, {"value", or_null(config.value)}, {"source", source_name(config.source)}};
}

}  // namespace

Json json_of(const Broker& broker) {
  Json json;
  json["id"] = broker.id;
  json["host"] = unless_empty(broker.host);
  json["port"] = broker.host.empty() ? Json() : Json(broker.port);
  json["rack"] = unless_empty(broker.rack);
  json["fenced"] = broker.is_fenced;
  json["answers"] = or_null(broker.answers);
  json["leaders"] = broker.leaders;
  json["replicas"] = broker.replicas;
  json["replicasOutOfSync"] = broker.replicas_out_of_sync;
  json["bytes"] = or_null(broker.bytes());
  Json& dirs = json["logDirs"] = Json::array();
  for (const LogDir& dir : broker.log_dirs) {
    dirs.push_back(
        {{"path", dir.path},
         {"error", dir.error == kafka::ErrorCode::kNone ? Json() : Json(kafka::error_message(dir.error))},
         {"bytes", dir.bytes},
         {"totalBytes", or_null(dir.total_bytes)},
         {"usableBytes", or_null(dir.usable_bytes)}});
  }
  return json;
}

Json json_of(const Quorum& quorum) {
  Json json = {{"leader", quorum.leader}, {"epoch", quorum.epoch}, {"highWatermark", quorum.high_watermark}};
  Json& nodes = json["nodes"] = Json::array();
  for (const QuorumNode& node : quorum.nodes) {
    nodes.push_back({{"id", node.id},
                     {"voter", node.is_voter},
                     {"lag", or_null(quorum.lag_of(node))},
                     {"lastFetchMs", or_null(node.last_fetch_ms)}});
  }
  return json;
}

Json summary_of(const Topic& topic) {
  Json json;
  json["name"] = topic.name;
  json["id"] = topic.id.to_string();
  json["internal"] = topic.is_internal;
  json["partitionCount"] = topic.partitions.size();
  json["replicationFactor"] = topic.replication_factor();
  json["minInSync"] = or_null(topic.min_isr);
  json["health"] = health_name(topic.health());
  if (topic.is_restoring) json["restoring"] = true;
  json["records"] = or_null(topic.records());
  json["bytes"] = or_null(topic.bytes());
  return json;
}

Json json_of(const Topic& topic) {
  Json json = summary_of(topic);
  Json& partitions = json["partitions"] = Json::array();
  for (const Partition& partition : topic.partitions) partitions.push_back(json_of(topic, partition));
  return json;
}

Json summary_of(const Group& group) {
  Json json;
  json["id"] = group.id;
  json["type"] = group.type;
  json["protocol"] = group.protocol;
  json["state"] = group.state;
  json["assignor"] = unless_empty(group.assignor);
  json["coordinator"] = group.coordinator;
  json["memberCount"] = group.is_described ? Json(group.members.size()) : Json();
  json["topics"] = group.topics();
  json["lag"] = or_null(group.lag());
  json["lagAtLeast"] = group.lag() && group.may_have_hidden_lag;
  add_lag_time(group.lag_time(), json);
  return json;
}

Json json_of(const Group& group) {
  Json json = summary_of(group);
  Json& members = json["members"] = Json::array();
  for (const GroupMember& member : group.members) members.push_back(json_of(group, member));
  json["epoch"] = or_null(group.epoch);
  json["targetEpoch"] = or_null(group.target_epoch);
  if (group.topology) {
    Json& topology = json["topology"];
    topology["epoch"] = group.topology->epoch;
    topology["sourceTopics"] = group.topology->source_topics;
    topology["internalTopics"] = group.topology->internal_topics;
    topology["missingSourceTopics"] = group.missing_topics;
  }
  Json& partitions = json["partitions"] = Json::array();
  for (const GroupPartition& partition : group.partitions) {
    Json one = json_of(partition.where);
    one["committed"] = or_null(partition.committed);
    one["startOffset"] = or_null(partition.start_offset);
    one["endOffset"] = or_null(partition.end_offset);
    one["lag"] = or_null(partition.lag());
    add_lag_time(partition.lag_time, one);
    one["member"] = partition.member ? Json(group.members[*partition.member].id) : Json();
    one["memberCount"] = partition.member_count;
    if (partition.is_hidden) one["hidden"] = true;
    partitions.push_back(std::move(one));
  }
  return json;
}

Json json_of(const Config& config) {
  Json json = value_of(config);
  json["sensitive"] = config.is_sensitive;
  json["readOnly"] = config.is_read_only;
  Json& synonyms = json["synonyms"] = Json::array();
  for (const ConfigValue& synonym : config.synonyms) synonyms.push_back(value_of(synonym));
  return json;
}

Json json_of(const Gaps& gaps) {
  Json json = Json::array();
  for (const Gap& gap : gaps) {
    json.push_back({{"what", gap.what},
                    {"broker", or_null(gap.broker)},
                    {"code", base::errc_name(gap.why.code())},
                    {"why", gap.why.what()}});
  }
  return json;
}

std::string text_of(const Json& json, int indent) {
  return json.dump(indent, ' ', false, Json::error_handler_t::replace);
}

}  // namespace penstock::view
