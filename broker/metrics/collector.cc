#include "broker/metrics/collector.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/metrics/parts.h"

namespace penstock::metrics {

namespace {

using base::Family;

const Family age(Family::kGauge, "penstock_metrics_age_seconds", "part",
                 "Age of each part of these metrics. It grows when a reactor or the disk is unresponsive.");

const Family wall_clock(Family::kGauge, "penstock_clock_seconds", "",
                        "This node's wall clock time, in seconds since the Unix epoch.");

// What the control reactor has at hand. It is a part so that a flood of scrapes does not have it written more
// often.
class ControlPart final : public Part {
 public:
  explicit ControlPart(const std::function<void(base::Exposition&)>& write) : write_(write) {}

  aio::Task<Gathered> gather() override {
    base::Exposition out;
    write_(out);
    co_return Gathered{.text = out.take() + base::metrics_text()};
  }

 private:
  const std::function<void(base::Exposition&)>& write_;
};

constexpr std::string_view kNode = "node";
constexpr base::Duration kPatience = base::seconds(2);
// A disk that is slow is so for every scrape, and its size hardly changes meanwhile.
constexpr base::Duration kDiskPatience = base::milliseconds(300);

std::string_view cut(std::string_view& text, std::string_view separator) {
  const std::string_view first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + separator.size(), text.size()));
  return first;
}

// Prometheus repeats the name for each value, people write commas, and libraries encode those.
std::set<std::string_view> parts_in(std::string_view query) {
  std::set<std::string_view> names;
  while (!query.empty()) {
    std::string_view values = cut(query, "&");
    if (cut(values, "=") != "parts") continue;
    const std::string_view comma = values.contains(',') ? "," : "%2C";
    do names.insert(cut(values, comma));
    while (!values.empty());
  }
  return names;
}

}  // namespace

Collector::Collector(Sources sources, std::function<void(base::Exposition&)> write_own)
    : sources_(std::move(sources)),
      write_own_(std::move(write_own)),
      request_tallies_(sources_.lanes.size() + 1),
      topic_tallies_(sources_.lanes.size()) {
  const auto add = [this](std::string_view name, std::unique_ptr<Part> part, base::Duration patience) {
    entries_.push_back(
        {name, name, std::make_unique<Gathering>(sources_.control, std::move(part), patience)});
  };
  add(kNode, node_part(sources_), kPatience);
  add("control", std::make_unique<ControlPart>(write_own_), kPatience);
  entries_.back().asked_as = kNode;
  add("disk", disk_part(sources_), kDiskPatience);
  entries_.back().asked_as = kNode;
  add("requests", requests_part(sources_, request_tallies_), kPatience);
  add("topics", topics_part(sources_, topic_tallies_), kPatience);
  add("partitions", partitions_part(sources_), kPatience);
  add("groups", groups_part(sources_), kPatience);
}

net::RequestTally* Collector::request_tally(const aio::Reactor& reactor) {
  const auto lane = std::ranges::find(sources_.lanes, &reactor) - sources_.lanes.begin();
  return &request_tallies_[static_cast<std::size_t>(lane)];
}

std::vector<handlers::TopicTally*> Collector::topic_tallies() {
  std::vector<handlers::TopicTally*> all;
  for (handlers::TopicTally& tally : topic_tallies_) all.push_back(&tally);
  return all;
}

aio::Task<base::Result<Collector::Texts>> Collector::scrape(std::string query) {
  const std::set<std::string_view> names = parts_in(query);
  for (const std::string_view name : names) {
    if (std::ranges::find(entries_, name, &Entry::asked_as) == entries_.end())
      co_return base::fail(
          base::Errc::kInvalidArgument,
          "parts: expected a comma-separated list of node, requests, topics, partitions and groups");
  }
  std::vector<const Entry*> wanted;
  for (const Entry& entry : entries_)
    if (names.empty() || names.contains(entry.asked_as)) wanted.push_back(&entry);
  for (const Entry* entry : wanted) entry->gathering->ask();
  for (const Entry* entry : wanted) co_await entry->gathering->wait();

  Texts texts;
  base::Exposition out;
  for (const Entry* entry : wanted) {
    out.add(age, std::chrono::duration<double>(entry->gathering->age()).count(), {entry->name});
    if (auto text = entry->gathering->text()) texts.push_back(std::move(text));
  }
  if (wanted.front()->name == kNode)
    out.add(wall_clock, static_cast<double>(sources_.control.wall_ms()) / 1000);
  texts.push_back(std::make_shared<const std::string>(out.take()));
  co_return texts;
}

aio::Task<> Collector::stop() {
  for (const Entry& entry : entries_) co_await entry.gathering->stop();
}

}  // namespace penstock::metrics
