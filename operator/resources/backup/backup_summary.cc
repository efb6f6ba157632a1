#include "operator/resources/backup/backup_summary.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"
#include "operator/resources/backup/backup_rows.h"

namespace penstock::resources {

void BackupSummary::add(List list, const kube::Json& row) {
  Rows& rows = rows_of(list);
  // A row without a time, such as an unreadable backup, needs attention, so it comes first.
  const Rows::Key key{kube::number_at(row, "/timeMs", INT64_MAX), kube::text_at(row, "/name")};
  ++rows.count;
  if (key <= rows.newest_dropped) return;
  const auto [added, is_new] =
      rows.texts.try_emplace(key, row.dump(-1, ' ', false, kube::Json::error_handler_t::replace));
  if (is_new) rows.bytes += added->second.size();
  while (rows.texts.size() > kRowsMax || rows.bytes > kListBytesMax) {
    rows.bytes -= rows.texts.begin()->second.size();
    rows.newest_dropped = rows.texts.begin()->first;
    rows.texts.erase(rows.texts.begin());
  }
}

kube::Json BackupSummary::to_json() const {
  const auto newest_first = [](const Rows& rows) {
    kube::Json list = kube::Json::array();
    for (auto row = rows.texts.rbegin(); row != rows.texts.rend(); ++row)
      list.push_back(kube::parse_json(row->second).value_or(kube::Json::object()));
    return list;
  };
  return {{"backups", newest_first(backups_)},
          {"backupCount", backups_.count},
          {"restores", newest_first(restores_)},
          {"restoreCount", restores_.count},
          {"problems", problems_}};
}

kube::Json BackupSummary::to_json(const kube::Json& spec, const kube::Json& status) const {
  BackupSummary all = *this;
  if (const kube::Json& restore = kube::object_at(status, "/restore"); !restore.empty())
    all.add(List::kRestores, row_of_cluster_restore(restore));
  kube::Json json = all.to_json();
  json["hasStorage"] = spec.contains("objectStorage");
  json["location"] = kube::text_at(status, "/objectStorage/backupLocation",
                                   kube::text_at(status, "/objectStorage/location"));
  json["schedule"] = kube::text_at(status, "/backups/schedule");
  json["timeZone"] = kube::text_at(status, "/backups/timeZone");
  if (const auto next_ms = kube::parse_rfc3339(kube::text_at(status, "/backups/nextScheduleTime")))
    json["nextMs"] = *next_ms;
  return json;
}

}  // namespace penstock::resources
