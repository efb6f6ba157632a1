// How the operator reconciles each kind of api::resource_kinds().
//
// Threads: It has constants.
#pragma once

#include <cstdint>
#include <optional>

#include "operator/controller/controller.h"

namespace penstock::server {

struct ControllerRow {
  enum class Trigger : std::uint8_t {
    kResource,  // A resource is reconciled when it changes, or its cluster's spec or ready brokers do.
    kCluster,   // All resources of a cluster are reconciled together, under the cluster's key.
    kCustom,    // The operator decides itself which changes of a cluster concern a resource.
  };

  kube::Kind kind;
  reconcile::Watches::Need need = reconcile::Watches::Need::kOptional;
  Trigger trigger = Trigger::kResource;
  reconcile::ControllerSpec spec{};
  std::optional<kube::Kind> shares_controller_of{};  // If this is set, `spec` is unused.
  const char* child_label = nullptr;  // A change of an object with this label queues the resource it names.
};

// REQUIRES: `kind` is one of api::resource_kinds().
const ControllerRow& controller_row(kube::Kind kind);

}  // namespace penstock::server
