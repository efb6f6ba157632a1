// The error for what somebody has typed wrong.
#pragma once

#include <string>
#include <utility>

#include "base/error.h"

namespace penstock::cli {

inline std::unexpected<base::Error> refuse(std::string what) {
  return base::fail(base::Errc::kInvalidArgument, std::move(what));
}

}  // namespace penstock::cli
