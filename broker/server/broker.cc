#include "broker/server/broker.h"

#include <thread>
#include <utility>

#include "base/log.h"
#include "base/log_control.h"
#include "base/open_files.h"
#include "broker/server/env/blocking_call.h"
#include "broker/server/env/logger.h"
#include "broker/server/env/thread_environment.h"
#include "broker/server/env/version.h"
#include "broker/server/file_permissions.h"
#include "broker/server/node.h"
#include "broker/server/preflight.h"
#include "broker/storage/directory_layout.h"
#include "kafka/decompression_memory.h"

namespace penstock::server {

namespace {

// How often a broker that starts looks whether it is to stop.
constexpr auto kBrokerLookEvery = base::milliseconds(100);
// How long it waits for the process that has its data directory. A pod that was deleted by force is there
// again while the last one still ends, and if it gave up at once its kubelet would let it wait longer each
// time.
constexpr auto kLockedMax = base::seconds(10);
constexpr std::size_t kSpareFiles = 32;

// A refusal changes no file, so that the previous broker can start on the directories as it left them.
base::Result<> check_and_lock(Node& node) {
  const std::string& directory = node.context.directory;
  // The files of a running broker change while they are checked.
  if (storage::is_directory_locked(node.context.environment->disk(), directory))
    return base::fail(base::Errc::kUnavailable,
                      fmt::format("{}/.lock is locked by another broker", directory));
  const std::vector<base::Error> blockers = run_preflight(node).blockers;
  if (blockers.empty()) {
    TRY(blocking_call(node.context.control(), [&node] { return node.listeners.check_ports(); }));
    return node.lock_directory();
  }
  for (std::size_t i = 1; i < blockers.size(); ++i) log.error("{}", blockers[i].what());
  return base::fail(blockers.front());
}

// Blocks the main thread.
base::Result<> open_directory(Node& node, const std::function<bool()>& is_stop_wanted) {
  for (base::Duration waited{}; !is_stop_wanted(); waited += kBrokerLookEvery) {
    auto opened = check_and_lock(node);
    const bool is_locked = !opened && opened.error().code() == base::Errc::kUnavailable;
    if (!is_locked || waited >= kLockedMax) return opened;
    if (waited == base::Duration::zero())
      log.warn("Waiting for the data directory lock to be released: {}", opened.error().what());
    std::this_thread::sleep_for(kBrokerLookEvery);
  }
  return base::fail(base::Errc::kShuttingDown,
                    "shutdown was requested while waiting for the data directory lock");
}

}  // namespace

Broker::Broker(std::unique_ptr<Node> node) : node_(std::move(node)) {}

Broker::~Broker() {
  // Threads first: nothing may run while the parts go.
  if (environment_) environment_->stop();
}

base::Result<std::unique_ptr<Broker>> Broker::create(base::Properties properties, PeerRedirects redirects) {
  std::unique_ptr<Broker> broker(new Broker(std::make_unique<Node>()));
  NodeContext& context = broker->node_->context;
  context.memory.set_at_start(broker->memory_bytes_, properties);
  context.properties = std::move(properties);
  context.redirects = std::move(redirects);
  TRY(context.load());
  return broker;
}

// The subsystems size the other budgets.
void Broker::size_process_budgets() {
  environment_->limit_socket_buffers(memory_bytes_ / 8);
  kafka::DecompressionMemory::of_process().set_bytes_max(memory_bytes_ / 16);
}

void Broker::follow_memory_limit() {
  const std::size_t bytes = memory_limit_.read();
  if (std::exchange(memory_bytes_, bytes) == bytes) return;
  size_process_budgets();
  environment_->control().post([&node = *node_, bytes] { node.set_memory_limit(bytes); });
}

const std::string& Broker::metadata_directory() const { return node_->context.metadata_directory(); }

base::Result<> Broker::start(const std::function<bool()>& is_stop_wanted) {
  Node& node = *node_;
  log.info("{}", kVersionText);
  node.context.warn_about_ignored_configs();
  const std::size_t wanted = static_cast<std::size_t>(node.context.server.reactors());
  const std::size_t lanes = wanted > 0 ? wanted : default_reactor_count();
  environment_ = std::make_unique<ThreadEnvironment>(lanes, node.context.server.blocking_thread_count());
  node.context.environment = environment_.get();
  size_process_budgets();
  base::raise_open_files_max();
  base::keep_spare_files(kSpareFiles);
  TRY(open_directory(node, is_stop_wanted));
  TRY(node.open());
  deny_others_existing_files(node.context.directory);
  if (node.context.metadata_directory() != node.context.directory)
    deny_others_existing_files(node.context.metadata_directory());
  auto starting = begin_call(environment_->control(), [&node] { return node.start(); });
  bool is_given_up = false;
  while (starting.wait_for(kBrokerLookEvery) != std::future_status::ready) {
    follow_memory_limit();
    // A node whose disk has failed waits for a leader, or a registration, that never comes.
    if (is_given_up || (!node.context.has_failed() && !is_stop_wanted())) continue;
    is_given_up = true;
    environment_->control().post([&node] { node.give_up_start(); });
  }
  auto started = starting.get();
  if (!started && node.context.has_failed()) {
    started = base::fail(
        base::Errc::kIo,
        fmt::format("log directory {} failed during startup; see the preceding log lines for the cause",
                    node.context.directory));
  }
  // What did start is stopped in order; why it failed is what the caller wants to know.
  if (!started) (void)stop();
  return started;
}

void Broker::set_initial_topics(std::vector<env::InitialTopic> topics) {
  node_->initial_topics = std::move(topics);
}

void Broker::log_kafka_ready_lines(bool has_zookeeper_config) const {
  const auto write = [](const std::string& line) {
    base::write_log_always(base::LogLevel::kInfo, "server", line);
  };
  const std::int32_t id = node_->context.id().value();
  if (node_->context.is_broker) {
    write(
        fmt::format("[BrokerLifecycleManager id={}] The broker has been unfenced. Transitioning from "
                    "RECOVERY to RUNNING.",
                    id));
  }
  write(fmt::format("[KafkaRaftServer nodeId={}] Kafka Server started", id));
  if (has_zookeeper_config) write(fmt::format("[KafkaServer id={}] started (kafka.server.KafkaServer)", id));
}

bool Broker::has_failed() const { return node_->context.has_failed(); }

base::Result<> Broker::stop() {
  Node& node = *node_;
  return blocking_call(environment_->control(), [&node] { return node.stop(); });
}

}  // namespace penstock::server
