#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "cli/import/strimzi/translators.h"
#include "operator/resources/values/quantity.h"

namespace penstock::importer::strimzi {
namespace {

constexpr const char* kEphemeralSize = "10Gi";

struct Disk {
  std::string size;
  double bytes = 0;
  std::string storage_class;
};

Disk read_disk(const Field& field, Volume& volume) {
  const auto type =
      field["type"].required().choice({{"persistent-claim", "claim"}, {"ephemeral", "ephemeral"}});
  // These fields select among the volumes of a node, which has only one here.
  field["id"].take();
  field["kraftMetadata"].take();
  const bool is_claim = type == "claim";
  const Field size = is_claim ? field["size"].required() : field["sizeLimit"];
  Disk disk;
  disk.size = size.peek().is_number() ? size.take().dump() : size.text().value_or(kEphemeralSize);
  disk.bytes = resources::parse_quantity(disk.size).value_or(0);
  if (!(disk.bytes > 0 && std::isfinite(disk.bytes)) && (size || !is_claim) && !size.drop_placeholder())
    size.report(Severity::kError, "The value must be a positive quantity.", "Write a size such as 100Gi.");
  if (type == "ephemeral") {
    field["type"].report(
        Severity::kWarning,
        fmt::format("Nodes always have a PVC, so this volume becomes one of {}.", disk.size),
        "Check the size. To delete the PVCs with the cluster, set spec.storage.reclaimPolicy.");
  }
  if (!is_claim) return disk;
  disk.storage_class = field["class"].text().value_or("");
  if (field["deleteClaim"].flag().value_or(false)) {
    volume.deleted_claims.push_back(field["deleteClaim"]);
  } else {
    volume.has_retained_claim = true;
  }
  return disk;
}

std::string size_text(double bytes) {
  constexpr double kMebi = 1024.0 * 1024.0;
  const double mebibytes = std::ceil(bytes / kMebi);
  return std::fmod(mebibytes, 1024) == 0 ? fmt::format("{:.0f}Gi", mebibytes / 1024)
                                         : fmt::format("{:.0f}Mi", mebibytes);
}

}  // namespace

Volume translate_storage(const Field& storage) {
  Volume volume;
  if (!storage.required()) return volume;
  std::vector<Field> fields = {storage};
  if (storage["type"].peek() == "jbod") {
    storage["type"].take();
    fields = storage["volumes"].items();
  }
  if (fields.empty()) {
    storage["volumes"].report(Severity::kError, "JBOD storage needs at least one volume.", "Add a volume.");
    return volume;
  }
  std::vector<Disk> disks;
  double bytes = 0;
  for (const Field& field : fields) bytes += disks.emplace_back(read_disk(field, volume)).bytes;
  const Disk& largest = *std::ranges::max_element(disks, {}, &Disk::bytes);
  volume.storage["size"] = disks.size() == 1 ? largest.size : size_text(bytes);
  if (!largest.storage_class.empty()) volume.storage["storageClassName"] = largest.storage_class;
  if (disks.size() > 1) {
    storage["volumes"].report(
        Severity::kWarning,
        fmt::format(
            "A node has one volume, so these {} become one of {}, with the storage class of the largest.",
            disks.size(), size_text(bytes)),
        "Check that one volume of that class has enough capacity and throughput.");
  }
  return volume;
}

}  // namespace penstock::importer::strimzi
