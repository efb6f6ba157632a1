#include "kafka/backup/keys.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace penstock::backup {

bool is_backup_key(std::string_view key) {
  static const RE2 kKeys(fmt::format(R"((metadata|unfinished|manifests/{name})/{id})"
                                     R"(|data/[\w-]+/\d+/({id}-\d+\.index|\d+-{id}-\d+-\d+\.log))"
                                     R"(|locks/[a-z]+-{id}(-[0-9a-f]+)?)"
                                     R"(|restores/{name}/[0-9a-f]{{64}})",
                                     fmt::arg("id", R"(\d{13,}-[0-9a-f]{16})"),
                                     fmt::arg("name", "[a-z0-9.-]+")));
  return RE2::FullMatch(key, kKeys);
}

}  // namespace penstock::backup
