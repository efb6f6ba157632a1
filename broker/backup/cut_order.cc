#include "broker/backup/cut_order.h"

#include "base/text.h"
#include "kafka/name_patterns.h"

namespace penstock::backup {

CutStage CutOrder::stage_of(std::string_view topic) const {
  // These are the names that Kafka Connect, Debezium, MirrorMaker and the schema registries use or suggest.
  static const std::vector<std::string> kPositionTopics = {"*offset*", "*.checkpoints.internal"};
  static const std::vector<std::string> kSchemaTopics = {"*schema*", "*dbhistory*", "kafkasql-journal*"};
  if (kafka::matches_any(position_topics, topic)) return CutStage::kPositions;
  if (kafka::matches_any(schema_topics, topic)) return CutStage::kSchemas;
  const std::string name = base::to_lower(topic);
  if (kafka::matches_any(kPositionTopics, name)) return CutStage::kPositions;
  return kafka::matches_any(kSchemaTopics, name) ? CutStage::kSchemas : CutStage::kRecords;
}

}  // namespace penstock::backup
