#include "broker/security/client_quotas.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include <fmt/core.h>

namespace penstock::security {

namespace {

using Seconds = std::chrono::duration<double>;

constexpr auto kSweepEvery = base::seconds(10);
constexpr auto kToldFor = base::seconds(30);
constexpr double kWaitSecondsMax = INT32_MAX / 1000;
constexpr std::size_t kNameBytesMax = 256;  // Longer ones that begin alike share a bucket.

std::optional<AddressRange> address_of(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  return text.contains('/') ? std::nullopt : AddressRange::parse(text);
}

std::string quota_name_text(const std::optional<QuotaName>& part) {
  return part ? part->value_or("").substr(0, kNameBytesMax) : "";
}

}  // namespace

std::string_view quota_name(Rate quota) {
  constexpr std::array<std::string_view, 4> kNames = {kProducerByteRate, kConsumerByteRate,
                                                      kRequestPercentage, kConnectionCreationRate};
  return kNames[static_cast<std::size_t>(quota)];
}

double& ClientQuotas::fill(Bucket& bucket, base::MonoTime now) const {
  const std::size_t slices = bucket.recent.size();
  const double slice_seconds =
      static_cast<double>(config_.windows()) * config_.window_seconds() / static_cast<double>(slices);
  const auto slice_at = [&](base::MonoTime time) {
    return static_cast<std::size_t>(Seconds(time.time_since_epoch()).count() / slice_seconds);
  };
  now = std::max(now, bucket.counted_at);  // Another thread has read the clock later, and come first.
  const base::MonoTime before = std::exchange(bucket.counted_at, now);
  bucket.used = std::max(bucket.used - bucket.rate * Seconds(now - before).count(), 0.0);
  const std::size_t current = slice_at(now);
  if (const std::size_t passed = std::min(current - slice_at(before), slices); passed > 0) {
    for (std::size_t i = 0; i < passed; ++i) bucket.recent[(current - i) % slices] = 0;
    bucket.used =
        std::min(bucket.used, std::accumulate(bucket.recent.begin(), bucket.recent.end(), size_of(bucket)));
  }
  return bucket.recent[current % slices];
}

void ClientQuotas::use(std::shared_ptr<const QuotaTable> table) {
  const std::lock_guard lock(mutex_);
  if (table == table_) return;
  table_.swap(table);
  has_any_ = !table_->empty();
  if (table_->empty()) {
    buckets_.clear();
    waits_.clear();
  }
  connection_rates_.clear();
  table_->for_each_address([this](const QuotaEntity& entity, const QuotaTable::Values& values) {
    const auto rate = values.find(kConnectionCreationRate);
    if (!entity.ip || rate == values.end()) return;
    const auto address = address_of(entity.ip->value_or(""));
    if (address || !*entity.ip) connection_rates_[address] = rate->second;
  });
}

std::optional<Quota> ClientQuotas::find(Rate quota, Client client) const {
  if (quota != Rate::kConnections) return find_quota(*table_, quota_name(quota), client.principal, client.id);
  auto found = connection_rates_.find(address_of(client.id));
  if (found == connection_rates_.end()) found = connection_rates_.find(std::nullopt);
  if (found == connection_rates_.end()) return std::nullopt;
  return Quota{found->second, {.client_id = std::string(client.id)}};
}

base::Hash128 ClientQuotas::hash_of(const Owner& owner) const {
  const std::string text =
      fmt::format("{} {} {}{}", std::to_underlying(owner.quota), owner.user.size(), owner.user, owner.id);
  return base::keyed_hash(hash_key_, base::as_bytes(text));
}

ClientQuotas::Bucket* ClientQuotas::find_bucket(Rate quota, Client client, base::MonoTime now, Owner& owner) {
  if (now - swept_at_ >= kSweepEvery) {
    swept_at_ = now;
    for (auto& [hash, bucket] : buckets_) fill(bucket, now);
    std::erase_if(buckets_, [](const auto& entry) { return entry.second.used == 0; });
    std::erase_if(waits_, [now](const auto& entry) { return now >= entry.second.told_until; });
  }
  const auto found = table_ ? find(quota, client) : std::nullopt;
  if (!found || !(found->rate > 0)) return nullptr;
  owner = {quota, quota_name_text(found->account.user), quota_name_text(found->account.client_id)};
  if (buckets_.size() >= kBucketsMax && !buckets_.contains(hash_of(owner)))
    owner = {quota, "", fmt::format("<others at {}>", found->rate)};
  Bucket& bucket = buckets_[hash_of(owner)];
  fill(bucket, now);
  bucket.rate = found->rate;
  return &bucket;
}

double ClientQuotas::size_of(const Bucket& bucket) const {
  return bucket.rate * std::max(config_.windows() - 1, 1) * config_.window_seconds();
}

std::optional<base::Duration> ClientQuotas::take(Rate quota, Client client, double amount,
                                                 base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  Owner owner;
  Bucket* const bucket = find_bucket(quota, client, now, owner);
  if (bucket == nullptr) return std::nullopt;
  fill(*bucket, now) += amount;
  bucket->used += amount;
  double seconds = std::min((bucket->used - size_of(*bucket)) / bucket->rate, kWaitSecondsMax);
  if (seconds <= 0) return base::Duration::zero();
  // Unrelated clients share a bucket now, and the others' usage is forgotten when its windows end.
  if (buckets_.size() > kBucketsMax) seconds = std::min(seconds, (amount + size_of(*bucket)) / bucket->rate);
  if (quota == Rate::kConnections) bucket->used -= amount;
  if (quota == Rate::kTime) {
    // A machine that stood still for a moment is not the client's fault for long.
    seconds = std::min<double>(seconds, config_.window_seconds());
    bucket->used = std::min(bucket->used, 2 * size_of(*bucket));
  }
  const base::Duration wait = std::chrono::ceil<base::milliseconds>(Seconds(seconds));
  if (waits_.size() < kThrottledToldMax || waits_.contains(owner))
    waits_[std::move(owner)] = {.time = wait, .told_until = now + wait + kToldFor};
  return wait;
}

std::int32_t ClientQuotas::fetch_bytes_max(Client client, base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  Owner owner;
  const Bucket* const bucket = find_bucket(Rate::kFetch, client, now, owner);
  if (bucket == nullptr) return INT32_MAX;
  if (bucket->used > size_of(*bucket)) return 0;
  // What is left, or else one window's worth: then it flows evenly.
  const double bytes = std::max(size_of(*bucket) - bucket->used, bucket->rate * config_.window_seconds());
  return static_cast<std::int32_t>(std::clamp<double>(bytes, 1, INT32_MAX));
}

std::vector<ClientQuotas::Throttled> ClientQuotas::throttled(base::MonoTime now) const {
  const std::lock_guard lock(mutex_);
  std::vector<Throttled> found;
  for (const auto& [owner, wait] : waits_) {
    if (now < wait.told_until) found.push_back({owner, wait.time});
  }
  return found;
}

base::Result<ConnectionQuotas::Limits> ConnectionQuotas::read_limits(const QuotaConfig& config) {
  // Kafka starts with a rate of 0, by which pause() cannot divide.
  Limits limits{.rate_max = std::max(config.connection_rate_max(), 1),
                .per_address_max = config.per_address_max(),
                .overrides = {}};
  const std::string_view key = config.per_address_overrides.name();
  TRY_ASSIGN(const auto entries,
             base::ConfigValue<std::vector<std::string>>::parse(key, config.per_address_overrides(), {}));
  for (const std::string& entry : entries) {
    const std::size_t colon = entry.rfind(':');
    const auto address = address_of(entry.substr(0, colon));
    if (colon == entry.npos || !address) {
      return base::fail_config(base::Errc::kInvalidArgument, key,
                               fmt::format("'{}': expected ADDRESS:COUNT", entry));
    }
    TRY_ASSIGN(limits.overrides[address],
               base::ConfigValue<std::int32_t>::parse(key, entry.substr(colon + 1), {.min = 0}));
  }
  if (limits.per_address_max > 0 || !limits.overrides.empty()) return limits;
  return base::fail_config(base::Errc::kInvalidArgument, "max.connections.per.ip",
                           fmt::format("can be 0 only if {} is set", key));
}

base::Result<> ConnectionQuotas::validate(const QuotaConfig& config) {
  TRY(read_limits(config));
  return {};
}

base::Result<> ConnectionQuotas::reconfigure(const QuotaConfig& config) {
  TRY_ASSIGN(Limits limits, read_limits(config));
  const std::lock_guard lock(counts_->mutex);
  counts_->limits = std::move(limits);
  return {};
}

base::Result<std::shared_ptr<const void>> ConnectionQuotas::enter(const std::string& host,
                                                                  base::MonoTime now) {
  if (quotas_.take(Rate::kConnections, {.id = host}, 1, now) > base::Duration::zero())
    return base::fail(base::Errc::kLimitExceeded, "the address exceeded its connection_creation_rate quota");
  const auto address = address_of(host);
  const std::lock_guard lock(counts_->mutex);
  const Limits& limits = counts_->limits;
  const auto own = limits.overrides.find(address);
  const std::int32_t max = own == limits.overrides.end() ? limits.per_address_max : own->second;
  if (max == 0 || counts_->by_host[host] >= max)
    return base::fail(
        base::Errc::kLimitExceeded,
        fmt::format("the address has reached its limit of {} connections (max.connections.per.ip)", max));
  ++counts_->by_host[host];
  return std::shared_ptr<const void>(counts_.get(), [counts = counts_, host](const void*) {
    const std::lock_guard leaving(counts->mutex);
    if (--counts->by_host[host] == 0) counts->by_host.erase(host);
  });
}

base::Duration ConnectionQuotas::pause(base::MonoTime now) {
  const std::lock_guard lock(counts_->mutex);
  const base::Duration second = base::seconds(1);  // Whose worth may come at once.
  counts_->paid_at = std::max(counts_->paid_at, now - second) + second / counts_->limits.rate_max;
  return std::max(counts_->paid_at - now, base::Duration::zero());
}

}  // namespace penstock::security
