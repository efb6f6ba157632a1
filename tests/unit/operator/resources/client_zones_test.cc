#include "operator/resources/cluster/client_zones.h"

#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/spec_checks.h"

namespace penstock::resources::client_zones_test {
namespace {

ZoneRanges ranges_in(std::string_view text) {
  ZoneRanges ranges;
  for (const std::string& entry : base::split_words(text, ",")) {
    const std::size_t equals = entry.find('=');
    EXPECT_TRUE(
        ranges.emplace(Cidr::parse(entry.substr(0, equals)).value(), entry.substr(equals + 1)).second);
  }
  return ranges;
}

std::string value_of(std::string_view listed, std::string_view pod_cidrs) {
  return build_client_zones(ranges_in(listed), ranges_in(pod_cidrs)).text;
}

// Finds the longest matching prefix, as a broker does.
std::optional<std::string> zone_in(const ZoneRanges& ranges, const Cidr& address) {
  std::optional<std::string> found;
  for (const auto& [cidr, zone] : ranges) {
    if (cidr.contains(address)) found = zone;
  }
  return found;
}

Json cluster_with(std::initializer_list<ClientZones::Range> ranges) {
  Json cluster = Json::parse(R"({"apiVersion":"penstock.dev/v1alpha1","kind":"KafkaCluster",
      "metadata":{"name":"demo","namespace":"kafka"},"spec":{"storage":{"size":"1Gi"}}})");
  for (const auto& [cidr, zone] : ranges)
    cluster["spec"]["clientZones"]["ranges"].push_back({{"cidr", cidr}, {"zone", zone}});
  return cluster;
}

TEST(ClientZoneRanges, ValidCidrsAreAdmittedAndNormalized) {
  const std::pair<const char*, const char*> cases[] = {{"0.0.0.0/0", "0.0.0.0/0"},
                                                       {"10.1.255.3/20", "10.1.240.0/20"},
                                                       {"10.0.0.199/32", "10.0.0.199/32"},
                                                       {"::/0", "::/0"},
                                                       {"2001:DB8:0:1ff::/56", "2001:db8:0:100::/56"},
                                                       {"1:2:3:4:5:6:7:8/128", "1:2:3:4:5:6:7:8/128"}};
  for (const auto& [text, normal] : cases) {
    EXPECT_EQ(Cidr::parse(text).value().to_string(), normal);
    EXPECT_EQ(join(check_spec(cluster_with({{text, "a"}})).errors), "");
  }
}

TEST(ClientZoneRanges, InvalidOnesAreRefused) {
  for (const char* text :
       {"", "10.0.0.0", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.256/8", "010.0.0.0/8", "10.0.0/8",
        "::/129", "::/256", "fe80::%eth0/64", "::ffff:10.0.0.0/104", "host/8"}) {
    EXPECT_FALSE(Cidr::parse(text)) << text;
    EXPECT_FALSE(validate(cluster_with({{text, "a"}})).empty()) << text;
  }
  // The schema's pattern accepts these.
  for (const char* text : {"1::2::3/64", "1:2:3/48", "::ffff:a00:0/104"})
    EXPECT_TRUE(join(check_spec(cluster_with({{text, "a"}})).errors).contains("not a valid CIDR")) << text;
  EXPECT_TRUE(join(check_spec(cluster_with({{"10.0.0.0/8", "a"}, {"10.0.0.1/8", "b"}})).errors)
                  .contains("10.0.0.0/8 is listed twice"));
  EXPECT_FALSE(validate(cluster_with({{"10.0.0.0/8", "a,b"}})).empty());
  EXPECT_TRUE(validate(cluster_with({{"10.0.0.0/8", ""}})).empty());
}

TEST(ClientZoneRanges, OnlyAlignedHalvesOfOneZoneAreMerged) {
  EXPECT_EQ(value_of("", "10.0.0.0/24=a,10.0.1.0/24=a,10.0.2.0/23=a,10.0.4.0/24=a,10.0.5.0/24=b"),
            "10.0.0.0/22=a,10.0.4.0/24=a,10.0.5.0/24=b");
  EXPECT_EQ(value_of("", "10.0.1.0/24=a,10.0.2.0/24=a"), "10.0.1.0/24=a,10.0.2.0/24=a");
  EXPECT_EQ(value_of("fd00::/64=a,fd00:0:0:1::/64=a,0.0.0.0/1=b,128.0.0.0/1=b", ""),
            "0.0.0.0/0=b,fd00::/63=a");
}

TEST(ClientZoneRanges, MergingChangesTheZoneOfNoAddress) {
  std::mt19937 random(1);
  const auto random_ranges = [&random](unsigned count, unsigned prefix_bits_min) {
    ZoneRanges ranges;
    for (unsigned i = 0; i < count; ++i) {
      const auto bits = prefix_bits_min + random() % (33 - prefix_bits_min);
      const Cidr cidr = Cidr::parse(fmt::format("10.0.0.{}/{}", random() % 32, bits)).value();
      ranges[cidr] = std::array{"a", "b", ""}[random() % 3];
    }
    return ranges;
  };
  for (unsigned round = 0; round < 300; ++round) {
    const ZoneRanges listed = random_ranges(round % 12, 29);
    const ZoneRanges pods = random_ranges(30, 27);
    const ZoneRanges merged = ranges_in(build_client_zones(listed, pods).text);
    for (int host = 0; host < 33; ++host) {
      const Cidr address = Cidr::parse(fmt::format("10.0.0.{}/32", host)).value();
      const auto expected = zone_in(listed, address).or_else([&] { return zone_in(pods, address); });
      ASSERT_EQ(zone_in(merged, address), expected) << "round " << round << ", host " << host;
    }
  }
}

TEST(ClientZoneRanges, TheListedAndTheWidestAreKeptIfNotAllFit) {
  ZoneRanges pods = ranges_in("172.16.0.0/16=eu-west-1a");
  for (int node = 0; node < 5000; ++node) {
    pods[Cidr::parse(fmt::format("10.{}.{}.0/24", node / 256, node % 256)).value()] =
        fmt::format("eu-west-1{}", "abc"[node % 3]);
  }
  const ClientZonesValue value = build_client_zones(ranges_in("192.168.0.1/32=x"), pods);
  EXPECT_LE(value.text.size(), kClientZonesBytesMax);
  EXPECT_TRUE(value.text.starts_with("192.168.0.1/32=x,172.16.0.0/16=eu-west-1a,"));
  EXPECT_GT(value.ranges, 1200);
  EXPECT_EQ(value.ranges + value.omitted_ranges, 5002);
}

}  // namespace
}  // namespace penstock::resources::client_zones_test
