#include "kafka/backup/keys.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace penstock::backup {

bool is_backup_key(std::string_view key) {
  static const RE2 kKeys(fmt::format(R"((metadata|history|unfinished|manifests/{name})/{id})"
                                     R"(|data/[\w-]+/\d+/({id}-\d+\.index|\d+-{id}-\d+-\d+\.log)(\.damaged)?)"
                                     R"(|locks/[a-z]+-{id}(-[0-9a-f]+)?)"
                                     R"(|restores/{name}/[0-9a-f]{{64}}|pins/{name})"
                                     R"(|access/[0-9a-f]{{64}}/{id}-[0-9a-f]{{64}})",
                                     fmt::arg("id", R"(\d{13,}-[0-9a-f]{16})"),
                                     fmt::arg("name", "[a-z0-9.-]+")));
  return RE2::FullMatch(re2::StringPiece(key.data(), key.size()), kKeys);
}

bool is_key_of_nested_prefix(std::string_view key) {
  constexpr std::string_view kFolder = "/backups/";
  for (std::size_t at = key.find(kFolder); at != std::string_view::npos; at = key.find(kFolder, at + 1)) {
    if (is_backup_key(key.substr(at + kFolder.size()))) return true;
  }
  static const RE2 kOtherKeys(R"(/([\w.-]+-[\w-]{22}/\d+/\d{20}-[\w-]{22}\.(log|indexes|rsm-manifest))"
                              R"(|tiered-storage-owner/[\w%.-]+|\.penstock-check-[0-9a-f]{16})$)");
  return RE2::PartialMatch(re2::StringPiece(key.data(), key.size()), kOtherKeys);
}

}  // namespace penstock::backup
