#include "broker/metrics/topic_totals.h"

#include <algorithm>

#include "base/aio/sleep.h"
#include "broker/metrics/parts.h"

namespace penstock::metrics {

namespace {

using base::Family;
using handlers::TopicTally;
using handlers::TopicTraffic;

struct TopicColumn {
  Family family;
  std::int64_t TopicTraffic::* value;
};
const TopicColumn kTopicColumns[] = {
    {{Family::kCounter, "kafka_server_brokertopicmetrics_bytesin_total", "topic",
      "Bytes of record batches received from producers."},
     &TopicTraffic::bytes_in},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_messagesin_total", "topic",
      "Records received from producers."},
     &TopicTraffic::records_in},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_totalproducerequests_total", "topic",
      "Produce requests, counted once per partition."},
     &TopicTraffic::produces},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_failedproducerequests_total", "topic",
      "Failed partition appends, excluding leader changes. Unlike in Kafka, this includes batches that are "
      "too large, corrupt or not replicated in time."},
     &TopicTraffic::failed_produces},
    {{Family::kCounter, "penstock_acks_one_batches_total", "topic",
      "Batches appended with acks=1 to replicated partitions, without penstock.force.acks.all."},
     &TopicTraffic::acks_one_produces},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_bytesout_total", "topic",
      "Bytes of record batches sent to consumers."},
     &TopicTraffic::bytes_out},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_replicationbytesout_total", "topic",
      "Bytes of record batches sent to followers."},
     &TopicTraffic::replication_bytes_out},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_totalfetchrequests_total", "topic",
      "Fetch requests from consumers and followers, counted once per partition that was read."},
     &TopicTraffic::fetches},
    {{Family::kCounter, "kafka_server_brokertopicmetrics_failedfetchrequests_total", "topic",
      "Failed partition reads, excluding leader changes and out-of-range offsets."},
     &TopicTraffic::failed_fetches}};

void add_to(TopicTraffic& sum, const TopicTraffic& more) {
  for (const TopicColumn& column : kTopicColumns) sum.*column.value += more.*column.value;
}

class TopicsPart final : public Part {
 public:
  TopicsPart(const Sources& sources, std::vector<TopicTally>& tallies)
      : sources_(sources), tallies_(tallies), totals_(sources.limits.topics) {}

  aio::Task<Gathered> gather() override {
    std::vector<TopicTally::Topics> taken;
    for (std::size_t i = 0; i < tallies_.size(); ++i) {
      const auto take = [&tally = tallies_[i]] { return tally.take(); };
      taken.push_back(co_await aio::run_on(sources_.control, *sources_.lanes[i], take));
    }
    base::Exposition out;
    const base::MonoTime now = sources_.control.now();
    co_await sources_.aside([&] {
      const metadata::ImagePtr image = sources_.images.current();
      totals_.add(std::exchange(taken, {}), *image, now);
      totals_.write(out, *image, sources_.self);
    });
    co_return Gathered{.text = out.take()};
  }

 private:
  const Sources& sources_;
  std::vector<TopicTally>& tallies_;
  TopicTotals totals_;
};

}  // namespace

void TopicTotals::add(const std::vector<TopicTally::Topics>& tallies, const metadata::MetadataImage& image,
                      base::MonoTime now) {
  std::erase_if(named_, [&image](const auto& entry) { return image.topic(entry.first) == nullptr; });
  TopicTally::Topics unnamed;
  for (const TopicTally::Topics& tally : tallies) {
    for (const auto& [id, traffic] : tally) {
      if (const auto named = named_.find(id); named != named_.end()) {
        add_to(named->second.traffic, traffic);
        // Followers ask for a topic whether it is used or not.
        if (traffic.produces > 0 || traffic.bytes_out > 0) named->second.last_used = now;
      } else if (id == base::Uuid{} || image.topic(id) != nullptr) {
        add_to(unnamed[id], traffic);
      }
    }
  }
  std::vector<std::pair<base::Uuid, TopicTraffic>> waiting(unnamed.begin(), unnamed.end());
  const auto bytes_of = [](const auto& entry) { return entry.second.bytes_in + entry.second.bytes_out; };
  std::ranges::sort(waiting, std::greater(), bytes_of);
  auto idle = named_.begin();
  for (const auto& entry : waiting) {
    const bool is_topic = entry.first != base::Uuid{};
    while (is_topic && bytes_of(entry) > 0 && named_.size() >= topics_max_ && idle != named_.end())
      idle = now - idle->second.last_used >= kIdleMin ? named_.erase(idle) : std::next(idle);
    if (is_topic && named_.size() < topics_max_) {
      // One that only followers ask for gives its name to the first that is used.
      named_.emplace(entry.first, Named{entry.second, bytes_of(entry) > 0 ? now : now - kIdleMin});
    } else {
      add_to(others_ ? *others_ : others_.emplace(), entry.second);
    }
  }
}

void TopicTotals::write(base::Exposition& out, const metadata::MetadataImage& image,
                        kafka::NodeId self) const {
  const TopicTraffic none;
  std::vector<std::pair<std::string_view, const TopicTraffic*>> rows;
  for (const auto& [id, named] : named_)
    if (const auto topic = image.topic(id)) rows.emplace_back(topic->name, &named.traffic);
  const auto is_here = [self](const auto& partition) {
    return partition != nullptr && partition->has_replica(self);
  };
  image.for_each_topic_from({}, [&](const metadata::Topic& topic) {
    if (rows.size() >= topics_max_) return false;
    if (!named_.contains(topic.id) && std::ranges::any_of(topic.partitions, is_here))
      rows.emplace_back(topic.name, &none);
    return true;
  });
  if (others_) rows.emplace_back(kOthers, &*others_);
  for (const TopicColumn& column : kTopicColumns)
    for (const auto& [name, traffic] : rows) out.add_count(column.family, traffic->*column.value, {name});
}

std::unique_ptr<Part> topics_part(const Sources& sources, std::vector<TopicTally>& tallies) {
  return std::make_unique<TopicsPart>(sources, tallies);
}

}  // namespace penstock::metrics
