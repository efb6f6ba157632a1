#include "broker/server/subsystems/transfers.h"

#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

const base::Family transfer_memory(
    base::Family::kGauge, "penstock_transfer_memory_bytes", "",
    "Memory that mirrors, backups, restores and remote reads have claimed for their bytes in flight.");
const base::Family transfer_memory_max(base::Family::kGauge, "penstock_transfer_memory_max_bytes", "",
                                       "The value of penstock.transfer.memory.bytes.");

}  // namespace

base::Result<> TransferSubsystem::open() {
  budget_.emplace(config_.memory_bytes());
  return {};
}

void TransferSubsystem::fit_to_memory() {
  TransferConfig fitted;
  if (const auto loaded = fitted.load(node().memory.refit(node().properties)); !loaded)
    return log.error("Failed to resize the memory of transfers: {}", loaded.error().what());
  budget_->set_bytes(fitted.memory_bytes());
}

void TransferSubsystem::write_metrics(base::Exposition& out) const {
  if (!budget_) return;
  out.add(transfer_memory, static_cast<double>(budget_->claimed_bytes()));
  out.add(transfer_memory_max, static_cast<double>(budget_->bytes()));
}

}  // namespace penstock::server
