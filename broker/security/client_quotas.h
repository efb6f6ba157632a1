// What clients have used of their quotas on this broker, and how long they must wait.
//
// Each quota is a bucket that fills at its rate. Who takes more than is in it is served all the same, and
// waits until the debt is paid. In the long run, and in what a quiet client may use at once, that is Kafka's
// average over windows. As in Kafka, usage that is older than all windows leaves no debt, so a client that
// has avoided its waits by reconnecting is not punished for long.
//
// Threads: any. While the cluster has no quota, no lock is taken for a request. Lifetime: the config outlives
// it. Source: KIP-13, KIP-55 (whose quota), KIP-124 (time), KIP-612 (connections).
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/keyed_hash.h"
#include "broker/security/address_range.h"
#include "broker/security/quota_config.h"
#include "broker/security/quota_table.h"

namespace penstock::security {

// In bytes, bytes, hundredths of a second, and connections.
enum class Rate { kProduce, kFetch, kTime, kConnections };
// "producer_byte_rate"
std::string_view quota_name(Rate quota);

class ClientQuotas {
 public:
  // Past it, those without a bucket share one with all that have the same rate.
  static constexpr std::size_t kBucketsMax = 20'000;
  static constexpr std::size_t kThrottledToldMax = 100;

  struct Client {
    std::string_view principal;
    std::string_view id;  // For kConnections its address.
  };
  // Who shares a bucket; what the quota does not tell apart is empty.
  struct Owner {
    Rate quota{};
    std::string user;
    std::string id;
    friend auto operator<=>(const Owner&, const Owner&) = default;
  };
  struct Throttled {
    Owner owner;
    base::Duration wait{};  // The last one.
  };

  explicit ClientQuotas(const QuotaConfig& config) : config_(config) {}
  // With a random key, no client can choose a name that has another one's bucket. Set it before any request.
  void set_hash_key(const base::Hash128& key) { hash_key_ = key; }

  void use(std::shared_ptr<const QuotaTable> table);
  bool has_any() const { return has_any_.load(std::memory_order_relaxed); }

  // How long the client must wait after it; nullopt when it has no such quota. A connection that would have
  // to wait is not counted.
  std::optional<base::Duration> take(Rate quota, Client client, double amount, base::MonoTime now);
  // What one fetch may bring: 0 while the client is in debt.
  std::int32_t fetch_bytes_max(Client client, base::MonoTime now);
  // Who had to wait within the last half minute.
  std::vector<Throttled> throttled(base::MonoTime now) const;

 private:
  struct Bucket {
    double rate = 0;
    double used = 0;
    base::MonoTime counted_at{};
    // This ring has the usage in equal slices of the time that all quota windows span.
    std::array<double, 11> recent{};
  };
  struct Wait {
    base::Duration time{};
    base::MonoTime told_until{};
  };

  std::optional<Quota> find(Rate quota, Client client) const;
  // Sets `owner` unless it returns null.
  Bucket* find_bucket(Rate quota, Client client, base::MonoTime now, Owner& owner);
  base::Hash128 hash_of(const Owner& owner) const;
  // Pays off debt up to `now`, and returns the current slice.
  double& fill(Bucket& bucket, base::MonoTime now) const;
  double size_of(const Bucket& bucket) const;

  const QuotaConfig& config_;
  base::Hash128 hash_key_;
  std::atomic<bool> has_any_ = false;
  mutable std::mutex mutex_;
  std::shared_ptr<const QuotaTable> table_;
  std::map<std::optional<AddressRange>, double> connection_rates_;  // nullopt: <default>.
  std::map<base::Hash128, Bucket> buckets_;  // The names of the owners would take most of the memory.
  std::map<Owner, Wait> waits_;
  base::MonoTime swept_at_{};
};

// How many connections there may be from an address, and how fast they may come.
//
// Threads: any.
class ConnectionQuotas {
 public:
  ConnectionQuotas(const QuotaConfig& config, ClientQuotas& quotas) : config_(config), quotas_(quotas) {}
  // ERRORS: kInvalidArgument naming the config.
  base::Result<> load() { return reconfigure(config_); }
  // Replaces the limits. Open connections stay. ERRORS: as load(), and then the limits do not change.
  base::Result<> reconfigure(const QuotaConfig& config);
  // Returns the error that reconfigure() would return.
  static base::Result<> validate(const QuotaConfig& config);

  // A place that counts as long as it is held. ERRORS: kLimitExceeded naming the limit.
  base::Result<std::shared_ptr<const void>> enter(const std::string& host, base::MonoTime now);
  // After a connection was accepted: how long until the next one may be.
  base::Duration pause(base::MonoTime now);

 private:
  struct Limits {
    std::int32_t rate_max = INT32_MAX;
    std::int32_t per_address_max = INT32_MAX;
    std::map<std::optional<AddressRange>, std::int32_t> overrides;
  };
  static base::Result<Limits> read_limits(const QuotaConfig& config);

  struct Counts {
    std::mutex mutex;
    Limits limits;
    std::map<std::string, std::int32_t> by_host;  // None is 0.
    base::MonoTime paid_at = base::MonoTime::min();
  };

  const QuotaConfig& config_;
  ClientQuotas& quotas_;
  const std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();  // Places may outlive us.
};

}  // namespace penstock::security
