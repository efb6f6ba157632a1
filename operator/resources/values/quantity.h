// Kubernetes quantities: "10Gi", "500m", "1e3".
//
// Source: https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/quantity/
#pragma once

#include <string_view>

#include "base/error.h"

namespace penstock::resources {

// Equal quantities give the same number in any notation, such as 1.4Ti and 1539316278886400m.
// ERRORS: kInvalidArgument when it is none.
base::Result<double> parse_quantity(std::string_view text);

// Returns a size in whole bytes, rounded up. Use it to compare a size with one from the API server, which
// rounds up too. ERRORS: as above.
base::Result<double> parse_size_bytes(std::string_view text);

}  // namespace penstock::resources
