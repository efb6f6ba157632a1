// The configs of traffic counting and of clients' zones.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/config.h"
#include "broker/traffic/client_zones.h"

namespace penstock::traffic {

class ClientZonesKey final : public base::ConfigKey {
 public:
  explicit ClientZonesKey(base::ConfigSection* section)
      : ConfigKey(section, "penstock.client.zones", base::ConfigType::kString, {}, base::Update::kClusterWide,
                  "The racks of clients that set no client.rack, as a comma-separated list of CIDR=ZONE. The "
                  "longest prefix applies, and an empty zone is unknown.") {}

  const ZoneRanges& ranges() const { return ranges_; }
  std::string default_text() const override { return {}; }
  std::string value_text() const override { return text_; }
  base::Result<> check(std::string_view text) const override {
    TRY(read(text));
    return {};
  }

 private:
  base::Result<ZoneRanges> read(std::string_view text) const {
    auto ranges = ZoneRanges::parse(text);
    if (!ranges) return base::fail_config(base::Errc::kInvalidArgument, name(), ranges.error().what());
    return ranges;
  }
  base::Result<> set(std::string_view text) override {
    TRY_ASSIGN(ranges_, read(text));
    text_ = text;
    return {};
  }

  std::string text_;
  ZoneRanges ranges_;
};

struct TrafficConfig final : base::ConfigSection {
  base::Key<std::int32_t> interval_ms{
      this,
      "penstock.traffic.interval.ms",
      60'000,
      {.min = 120, .max = 3'600'000},
      base::Update::kReadOnly,
      "The unit of time in which this broker counts traffic. Balancing uses the last five intervals, and "
      "current rates cover a sixth of one. Use the same value on all brokers."};
  ClientZonesKey client_zones{this};
};

}  // namespace penstock::traffic
