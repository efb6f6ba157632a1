// Where nodes know each other by a way in of their own (penstock.nodes.tls.dir): they may do everything, and
// nobody else may act as one, whatever the ACLs say. No login gives such a principal: those all begin with
// "User:".
//
// Threads: as Authorizer.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "broker/security/authorizer.h"

namespace penstock::security {

inline constexpr std::string_view kNodePrefix = "Node:";
inline bool is_node(std::string_view principal) { return principal.starts_with(kNodePrefix); }

class NodeAuthorizer final : public Authorizer {
 public:
  explicit NodeAuthorizer(std::unique_ptr<Authorizer> of_users) : of_users_(std::move(of_users)) {}

  bool authorize(const Access& access) const override {
    const bool is_reserved = access.operation == Operation::kClusterAction && !access.is_administrative;
    return is_node(access.principal) || (!is_reserved && of_users_->authorize(access));
  }

 private:
  const std::unique_ptr<Authorizer> of_users_;
};

}  // namespace penstock::security
