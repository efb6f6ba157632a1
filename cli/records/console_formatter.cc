#include "cli/records/console_formatter.h"

#include <cctype>
#include <cstdio>
#include <list>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"

namespace penstock::cli {
namespace {

nlohmann::json schema_json(const DecodedPart& part) {
  nlohmann::json json;
  json["type"] = part.schema_type;
  if (!part.record_type.empty()) json["name"] = part.record_type;
  if (part.schema_id && part.schema_id->guid.empty()) json["id"] = part.schema_id->number;
  if (part.schema_id && !part.schema_id->guid.empty()) json["guid"] = part.schema_id->guid;
  return json;
}

// JSON has no number for NaN and the infinities.
std::string json_text_of(const DecodedPart& part) {
  const bool is_word = part.schema_type.empty() && std::isdigit(part.text->back()) == 0;
  return is_word ? '"' + *part.text + '"' : *part.text;
}

}  // namespace

base::Result<ConsoleFormatter> ConsoleFormatter::of(const Options& options) {
  TRY(allow_one(options, "property,formatter-property"));
  TRY_ASSIGN(const auto formatting,
             properties_of(options, {"formatter-config"}, {"property", "formatter-property"}));
  if (const std::string name = options.value_or("formatter", "");
      !name.empty() && !name.ends_with("DefaultMessageFormatter"))
    fmt::print(stderr, "WARN Ignoring --formatter: this tool cannot load {}, and prints the raw bytes.\n",
               name);
  TRY_ASSIGN(const Format format, format_of(options));
  if (format != Format::kTable && !formatting.empty())
    return refuse(
        "formatter properties apply only to text output; JSON and YAML always contain the whole record");
  TRY_ASSIGN(RecordDecoder decoder, RecordDecoder::of(options, formatting));
  ConsoleFormatter formatter(formatting, format, std::move(decoder));
  formatter.tolerates_failures_ = options.has("skip-message-on-error");
  return formatter;
}

std::size_t ConsoleFormatter::print(std::string_view topic, OutputRecord record) {
  format_record(topic, record);
  failure_count_ += std::ssize(failures_);
  if (format_ == Format::kTable && !failures_.empty()) {
    // The warnings must follow the earlier records. The next checkpoint reports a failure of the output.
    (void)flush_output();
    for (const std::string& failure : failures_) fmt::print(stderr, "WARN {}\n", failure);
  }
  write_text();
  return text_.size();
}

base::Result<> ConsoleFormatter::print_if_decodable(std::string_view topic, OutputRecord record) {
  format_record(topic, record);
  if (!failures_.empty()) return base::fail(base::Errc::kCorrupt, failures_.front());
  write_text();
  return {};
}

void ConsoleFormatter::format_record(std::string_view topic, OutputRecord& record) {
  text_.clear();
  failures_.clear();
  if (format_ == Format::kTable) {
    format_text(topic, record);
  } else {
    format_structured(topic, record);
  }
}

void ConsoleFormatter::add_failure(std::string_view part, std::string_view topic, const OutputRecord& record,
                                   const base::Error& cause) {
  failures_.push_back(fmt::format("Failed to decode the {} at offset {} of {}-{}: {}", part, record.offset,
                                  topic, record.partition, cause.what()));
}

void ConsoleFormatter::write_text() const {
  // Scripts run Kafka's tools under `docker exec -t` too, and expect the bytes that Java would print.
  if (is_kafka_tool_mode()) {
    write_verbatim(text_);
  } else {
    write_output(text_);
  }
}

void ConsoleFormatter::format_text(std::string_view topic, OutputRecord& record) {
  std::list<std::string> texts;
  const auto replace = [&](const char* name, std::optional<DecodedPart> part,
                           std::optional<std::string_view>& bytes) {
    if (!part) return;
    if (part->text) {
      bytes = texts.emplace_back(std::move(*part->text));
      return;
    }
    add_failure(name, topic, record, part->text.error());
  };
  if (printer_.prints_key()) replace("key", decoder_.decode_key(topic, record), record.key);
  if (printer_.prints_value()) replace("value", decoder_.decode_value(topic, record), record.value);
  for (auto& header : record.headers) {
    if (printer_.prints_headers()) replace("header", decoder_.decode_header(header.second), header.second);
  }
  printer_.append(record, text_);
}

void ConsoleFormatter::format_structured(std::string_view topic, OutputRecord& record) {
  const std::pair<std::string, std::optional<DecodedPart>> parts[] = {
      {"key", decoder_.decode_key(topic, record)}, {"value", decoder_.decode_value(topic, record)}};
  if (parts[0].second && parts[0].second->text) record.key.reset();
  if (parts[1].second && parts[1].second->text) record.value.reset();
  nlohmann::json json = record_json(topic, record);
  // In JSON, a decoded part is appended as text, which keeps the order of its fields and all its digits.
  std::string appended;
  for (const auto& [name, part] : parts) {
    if (!part) continue;
    if (!part->text) {
      add_failure(name, topic, record, part->text.error());
      json[name + "Error"] = part->text.error().what();
      continue;
    }
    if (!part->schema_type.empty()) json[name + "Schema"] = schema_json(*part);
    if (format_ == Format::kYaml) {
      json[name] = nlohmann::json::parse(json_text_of(*part), nullptr, false);
    } else {
      json.erase(name);
      appended += fmt::format(",\"{}\":{}", name, json_text_of(*part));
    }
  }
  text_ = formatted(json, format_, true);
  if (!appended.empty()) text_.insert(text_.rfind('}'), appended);
}

base::Result<> ConsoleFormatter::check_decoded() const {
  if (failure_count_ == 0 || tolerates_failures_) return {};
  return base::fail(
      base::Errc::kCorrupt,
      fmt::format("Failed to decode {} of the keys, values and headers, and printed their bytes",
                  failure_count_));
}

}  // namespace penstock::cli
