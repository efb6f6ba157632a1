#include "tests/sim/mirror_site.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/metadata/features.h"
#include "broker/raft/voters.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/mirror_configs.h"
#include "tests/sim/scenario_parts.h"

namespace penstock::sim {

namespace {

base::Uuid mirror_directory(int id) {
  return {.most_significant = 0x52, .least_significant = static_cast<std::uint64_t>(id)};
}

std::unique_ptr<Host> make_mirror_host(SimNetwork& network, int id, MirrorSite::Features features) {
  base::Properties properties{
      {"node.id", std::to_string(id)},
      {"process.roles", "broker,controller"},
      {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
      {"advertised.listeners", fmt::format("PLAINTEXT://n{0}:9092,CONTROLLER://n{0}:9093", id)},
      {"controller.listener.names", "CONTROLLER"},
      {"controller.quorum.bootstrap.servers", "n4:9093,n5:9093,n6:9093"},
      {"log.dirs", "/data"},
      {"penstock.admin.listener", ""},
      {"penstock.log.level", log_level()},
      {"auto.create.topics.enable", "false"},
      {"default.replication.factor", "3"},
      {"min.insync.replicas", "2"},
      {"offsets.topic.num.partitions", "1"},
      {"replica.lag.time.max.ms", "3000"},
      {"penstock.mirror.sync.interval.ms", "500"},
      {"penstock.mirror.cutover.quiet.ms", "1000"},
      // Every record of the source must then be here. Its retention would delete all of them at once.
      {"log.cleaner.enable", "false"},
      {"log.retention.ms", "1"},
      {"log.retention.check.interval.ms", "1000"}};
  if (features == MirrorSite::Features::kAll) {
    for (const auto& [name, value] : BackupSite::properties_for("standby")) properties[name] = value;
    properties["log.cleaner.enable"] = "true";
  }
  server::FormatPlan plan;
  plan.cluster_id = "6L6g3nShT-eMCtK--X86sw";
  plan.node = kafka::NodeId(id);
  plan.directories = {"/data"};
  plan.metadata_directory = "/data";
  plan.directory_id = mirror_directory(id);
  plan.features = metadata::default_levels();
  std::string voters;
  for (int node = MirrorSite::kFirstNode; node < MirrorSite::kFirstNode + MirrorSite::kNodes; ++node)
    voters += fmt::format("{0}{1}@n{1}:9093:{2}", voters.empty() ? "" : ",", node,
                          mirror_directory(node).to_string());
  plan.voters = *raft::parse_voters(voters, "CONTROLLER");
  return std::make_unique<Host>(network, id, properties, plan);
}

aio::Task<> read_partition_until_done(Client& client, std::string topic, int partition,
                                      std::shared_ptr<LogContents> contents) {
  std::optional<LogContents> read;
  while (!(read = co_await read_log_contents(client, topic, partition)))
    co_await client.pause(base::seconds(1));
  *contents = std::move(*read);
}

aio::Task<> read_state_until_done(Client& client, std::int64_t offset,
                                  std::shared_ptr<mirror::MirrorStates> states) {
  while (true) {
    co_await client.refresh(std::string(kafka::kMirrorStateTopic));
    kafka::FetchRequest fetch;
    fetch.topics.push_back({.topic = client.topic(), .topic_id = client.topic_id(), .partitions = {{}}});
    fetch.topics.front().partitions.front().fetch_offset = offset;
    if (client.topic() == kafka::kMirrorStateTopic && client.leader_of(0) > 0) {
      const auto fetched = co_await client.call(client.leader_of(0), fetch);
      const auto records = fetched && !fetched->responses.empty()
                               ? fetched->responses.front().partitions.at(0).records
                               : std::nullopt;
      if (records && !records->bytes.empty())
        co_return void(*states = mirror::decode_states(records->bytes).value());
    }
    co_await client.pause(base::milliseconds(200));
  }
}

}  // namespace

MirrorSite::MirrorSite(BackupSite& source, Features features)
    : client(source.cluster.network, "standby-client", kNodes, kFirstNode), source_(source) {
  for (int id = kFirstNode; id < kFirstNode + kNodes; ++id)
    hosts_.push_back(make_mirror_host(source.cluster.network, id, features));
  settle();
}

metadata::ImagePtr MirrorSite::image() {
  metadata::ImagePtr newest;
  for (auto& host : hosts_) {
    const metadata::ImagePtr own =
        host->is_ready() ? host->run()->parts().metadata->images().current() : nullptr;
    if (own && (!newest || own->last_offset() > newest->last_offset())) newest = own;
  }
  return newest;
}

void MirrorSite::settle() {
  for (auto& host : hosts_) {
    if (!host->is_running()) host->start();
  }
  const auto is_in_sync = [this] {
    if (!std::ranges::all_of(hosts_, &Host::is_ready)) return false;
    bool is_whole = true;
    image()->for_each_topic([&](const metadata::Topic& topic) {
      for (const auto& partition : topic.partitions)
        is_whole &= partition->isr.size() == partition->replicas.size();
    });
    return is_whole;
  };
  source_.expect(is_in_sync, "a replica of the standby stays out of sync");
}

void MirrorSite::kill_some() {
  ++faults_injected;
  const std::uint64_t kind = source_.cluster.random().below(4);
  const metadata::ImagePtr now = image();
  const auto state = now ? now->topic(kafka::kMirrorStateTopic) : nullptr;
  const int victim = kind > 1 && state ? state->partitions.front()->leader : client.any_broker();
  for (auto& host : hosts_) {
    if (host->is_running() && (kind == 0 || host->id() == victim)) host->kill();
  }
}

void MirrorSite::cut_from_source(const Host* only) {
  ++faults_injected;
  for (auto& ours : hosts_) {
    for (auto& theirs : source_.cluster.hosts) {
      if (only != nullptr && only != theirs.get()) continue;
      source_.cluster.network.cut(ours->name(), theirs->name());
      source_.cluster.network.cut(theirs->name(), ours->name());
    }
  }
}

void MirrorSite::move_to_other_region() {
  for (auto& ours : hosts_) {
    for (auto& theirs : source_.cluster.hosts)
      source_.cluster.network.set_distant(ours->name(), theirs->name());
  }
}

void MirrorSite::apply(const mirror::Spec& spec) {
  const auto set = [this](std::string_view prefix, std::string value) {
    source_.run(change_config(client, metadata::ResourceType::kBroker, "", std::string(prefix) + "old",
                              std::move(value)),
                "define the mirror");
  };
  set(kafka::kMirrorSourcePrefix, R"({"bootstrap.servers": "n1:9092,n2:9092"})");
  set(kafka::kMirrorSpecPrefix, mirror::spec_text(spec));
}

std::string MirrorSite::topic_config(const std::string& topic, std::string_view name) {
  const metadata::ImagePtr now = image();
  if (!now) return "unknown";
  const metadata::Configs& configs = now->configs({metadata::ResourceType::kTopic, topic});
  const auto found = configs.find(name);
  return found == configs.end() ? "" : found->second;
}

std::int64_t MirrorSite::log_end(const std::string& topic, int partition) {
  const metadata::ImagePtr now = image();
  if (!now || !now->topic(topic)) return 0;
  const replication::PartitionKey key{now->topic(topic)->id, kafka::PartitionId(partition)};
  std::int64_t end = 0;
  for (auto& host : hosts_) {
    const replication::Partition* replica =
        host->is_ready() ? host->run()->parts().services.replicas->set_of(key).find(key) : nullptr;
    if (replica != nullptr) end = std::max(end, replica->log_end_offset().value());
  }
  return end;
}

mirror::MirrorState MirrorSite::read_state() {
  const auto states = std::make_shared<mirror::MirrorStates>();
  source_.run(read_state_until_done(client, log_end(std::string(kafka::kMirrorStateTopic), 0) - 1, states),
              "read the mirror's state");
  return states->mirrors["old"];
}

LogContents MirrorSite::read_partition(const std::string& topic, int partition) {
  const auto log = std::make_shared<LogContents>();
  source_.run(read_partition_until_done(client, topic, partition, log), "read the copy of " + topic);
  return *log;
}

}  // namespace penstock::sim
