#include "operator/resources/values/quotas.h"

#include <cmath>

#include "operator/resources/values/quantity.h"

namespace penstock::resources {

base::Result<kafka::QuotaRates> parse_quotas(const kube::Json& fields) {
  const auto values = kube::text_map(fields);
  kafka::QuotaRates rates;
  for (const auto& [field, key] : kQuotaFields) {
    if (!values.contains(field)) continue;
    TRY_ASSIGN(const double rate, parse_quantity(values.at(field)));
    rates[key] = std::round(rate);
  }
  return rates;
}

}  // namespace penstock::resources
