#include "broker/mirror/channel_planner.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace penstock::mirror {

namespace {

// A further channel is opened only if every request can still ask for this much.
constexpr std::int64_t kChannelBytes = 512 << 10;
constexpr std::int64_t kRequestBytesMax = 4 << 20;
// The channels of all brokers without a backlog share this much.
constexpr std::int64_t kIdleChannelsBytes = 4 << 20;
constexpr base::Duration kLargeBatchTime = base::seconds(60);
// A mirror that needs all its channels to keep up must not close them as soon as it has caught up.
constexpr base::Duration kChannelCloseInterval = base::seconds(1);
constexpr base::Duration kConnectionLimitTime = base::seconds(15);
// The coordinator also needs a connection, and another while it replaces one whose session expires.
constexpr int kSpareConnections = 2;

std::int64_t idle_channels_bytes(std::int64_t channels) {
  return std::min(channels * kChannelBytes, kIdleChannelsBytes);
}

std::int64_t bytes_per_request(std::int64_t bytes, std::int64_t channels) {
  return std::clamp(bytes / std::max<std::int64_t>(channels, 1), kRequestBytesMin, kRequestBytesMax);
}

// Spreads the partitions that are behind evenly. The others move only if their channel closes.
void spread(const std::vector<ChannelUser*>& users, int behind, int channels) {
  // Each pair counts the partitions that are behind, and then all of them.
  std::vector<std::pair<int, int>> loads(static_cast<std::size_t>(channels));
  const auto add = [&](const ChannelUser& user) {
    auto& load = loads[static_cast<std::size_t>(user.channel - 1)];
    load = {load.first + (user.is_behind ? 1 : 0), load.second + 1};
  };
  int remainder = behind % channels;
  for (ChannelUser* user : users) {
    if (user->channel > channels) user->channel = 0;
    if (user->channel == 0) continue;
    const int excess = loads[static_cast<std::size_t>(user->channel - 1)].first - behind / channels;
    if (user->is_behind && excess >= 0 && (excess > 0 || remainder-- <= 0)) user->channel = 0;
    if (user->channel != 0) add(*user);
  }
  for (ChannelUser* user : users) {
    if (user->channel != 0) continue;
    user->channel = 1 + static_cast<int>(std::ranges::min_element(loads) - loads.begin());
    add(*user);
  }
}

}  // namespace

std::int64_t ChannelPlanner::observe(std::span<const ChannelUser> users, base::MonoTime now) {
  for (auto& [id, broker] : brokers_) broker.partitions = broker.behind = 0;
  for (const ChannelUser& user : users) {
    Broker& broker = brokers_[user.broker];
    ++broker.partitions;
    broker.behind += user.is_behind ? 1 : 0;
  }
  std::erase_if(brokers_, [now](const auto& entry) {
    return entry.second.partitions == 0 && now >= entry.second.limited_until;
  });
  if (now >= large_batch_until_) large_batch_bytes_ = 0;
  busy_channels_ = idle_channels_ = 0;
  for (auto& [id, broker] : brokers_) {
    if (now >= broker.limited_until) broker.channels_max = kChannelsPerBrokerMax;
    const int needed = std::max(broker.behind, kPermanentChannels);
    const bool closes_one = needed < broker.channels && now >= broker.may_close_at;
    if (closes_one || needed >= broker.channels) broker.may_close_at = now + kChannelCloseInterval;
    broker.wanted = std::min(
        {std::max(needed, broker.channels - (closes_one ? 1 : 0)), broker.channels_max, broker.partitions});
    (broker.is_busy() ? busy_channels_ : idle_channels_) += broker.wanted;
  }
  return busy_channels_ * std::max(kRequestBytesMax, large_batch_bytes_) +
         idle_channels_bytes(idle_channels_);
}

void ChannelPlanner::assign(std::span<ChannelUser> users, std::int64_t allowed_bytes) {
  std::map<kafka::NodeId, std::vector<ChannelUser*>> by_broker;
  for (ChannelUser& user : users) by_broker[user.broker].push_back(&user);
  const std::int64_t idle_bytes =
      std::min(idle_channels_bytes(idle_channels_), busy_channels_ > 0 ? allowed_bytes / 4 : allowed_bytes);
  const std::int64_t busy_bytes = allowed_bytes - idle_bytes;
  const std::int64_t affordable =
      std::min(busy_bytes / std::max(kChannelBytes, large_batch_bytes_), busy_channels_);
  std::int64_t channels = 0;
  for (const auto& [id, own] : by_broker) {
    Broker& broker = brokers_.at(id);
    broker.channels = std::min(broker.wanted, kPermanentChannels);
    if (broker.is_busy()) {
      broker.channels =
          std::max(broker.channels, static_cast<int>(broker.wanted * affordable / busy_channels_));
      channels += broker.channels;
    }
    spread(own, broker.behind, broker.channels);
  }
  busy_request_bytes_ = bytes_per_request(busy_bytes, channels);
  idle_request_bytes_ = bytes_per_request(idle_bytes, idle_channels_);
}

std::int64_t ChannelPlanner::request_bytes(kafka::NodeId broker) const {
  const auto found = brokers_.find(broker);
  return found != brokers_.end() && found->second.is_busy() ? busy_request_bytes_ : idle_request_bytes_;
}

void ChannelPlanner::on_large_batch(std::int64_t bytes, base::MonoTime now) {
  // Much smaller batches let the largest one expire.
  if (bytes > large_batch_bytes_ / 2) large_batch_until_ = now + kLargeBatchTime;
  large_batch_bytes_ = std::max(large_batch_bytes_, bytes);
}

void ChannelPlanner::on_refused(kafka::NodeId broker, int channel, base::MonoTime now) {
  Broker& refusing = brokers_[broker];
  // A broker that is down must not be limited when it returns.
  if (std::max(channel, refusing.channels) <= kPermanentChannels) return;
  refusing.channels_max =
      std::clamp(channel - 1 - kSpareConnections, kPermanentChannels, refusing.channels_max);
  refusing.limited_until = now + kConnectionLimitTime;
}

}  // namespace penstock::mirror
