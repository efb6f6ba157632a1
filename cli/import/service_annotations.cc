#include "cli/import/service_annotations.h"

#include <algorithm>
#include <string>

#include "base/text.h"

namespace penstock::importer {
namespace {

struct HarmlessAnnotations {
  std::string_view prefix;
  std::string_view names;  // They are separated by spaces.
};

constexpr HarmlessAnnotations kHarmlessAnnotations[] = {
    {"service.beta.kubernetes.io/aws-load-balancer-",
     "internal scheme type nlb-target-type subnets backend-protocol connection-idle-timeout "
     "cross-zone-load-balancing-enabled additional-resource-tags"},
    {"service.beta.kubernetes.io/azure-load-balancer-", "internal internal-subnet tcp-idle-timeout"},
    {"service.beta.kubernetes.io/",
     "load-balancer-source-ranges oci-load-balancer-internal openstack-internal-load-balancer"},
    {"networking.gke.io/", "load-balancer-type internal-load-balancer-subnet"},
    {"cloud.google.com/", "load-balancer-type"},
    {"load-balancer.hetzner.cloud/", "location network-zone type use-private-ip disable-public-network"},
    {"metallb.universe.tf/", "address-pool"},
    {"metallb.io/", "address-pool"},
    {"prometheus.io/", "scrape port path scheme"},
    {"argocd.argoproj.io/", "sync-wave"},
};

bool mentions_any(std::string_view text, std::initializer_list<std::string_view> words) {
  const std::string lower = base::to_lower(std::string(text));
  return std::ranges::any_of(words, [&lower](std::string_view word) { return lower.contains(word); });
}

}  // namespace

bool is_harmless_annotation(std::string_view key) {
  return std::ranges::any_of(kHarmlessAnnotations, [key](const HarmlessAnnotations& row) {
    return key.starts_with(row.prefix) &&
           std::ranges::count(base::split(row.names, ' '), key.substr(row.prefix.size())) > 0;
  });
}

bool claims_dns_name(std::string_view key) {
  return mentions_any(key, {"external-dns", "hostname", "dns-label"});
}

bool claims_an_address(std::string_view key, std::string_view value) {
  if (claims_dns_name(key)) return true;
  if (value == "true" || value == "false" || mentions_any(key, {"allow", "subnet"})) return false;
  // The $ matches the end of the key.
  const std::string text = std::string(key) + "$";
  return mentions_any(text, {"balancer-name$", "balancer-id$", "pip-name", "pls-name", "eip-alloc",
                             "loadbalancerips", "/ips$", "-ipv4", "-ipv6", "ip-addresses"}) ||
         (mentions_any(text, {"balancer", "elb"}) &&
          mentions_any(text, {"/name$", "/id$", ".id$", "/ipv4$", "/ipv6$"}));
}

bool may_restrict_access(std::string_view key, std::string_view value) {
  return value != "false" && mentions_any(std::string(key).append("=").append(value),
                                          {"internal", "private", "intranet", "address-pool", "subnet",
                                           "source-range", "disable-public"});
}

}  // namespace penstock::importer
