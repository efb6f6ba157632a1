// These macros work like CO_TRY and CO_TRY_ASSIGN in base/error.h, but keep the fault of a StoreError.
#pragma once

#include "base/objects/object_store.h"

#define STORE_CO_TRY(expr)                                                       \
  do {                                                                           \
    auto&& try_result_ = (expr);                                                 \
    if (!try_result_) co_return std::unexpected(std::move(try_result_).error()); \
  } while (false)
#define STORE_CO_TRY_ASSIGN(decl, expr) \
  STORE_CO_TRY_ASSIGN_IMPL(PENSTOCK_CONCAT(try_assign_, __COUNTER__), decl, expr)
#define STORE_CO_TRY_ASSIGN_IMPL(tmp, decl, expr)              \
  auto tmp = (expr);                                           \
  if (!tmp) co_return std::unexpected(std::move(tmp).error()); \
  decl = std::move(*tmp)
