#include "cli/records/console_formatter.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <list>

#include <fmt/format.h>

#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/records/record_json.h"

namespace penstock::cli {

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
  formatter.is_raw_ = options.has("raw");
  formatter.key_filter_ = options.value("key");
  if (const auto text = options.value("search")) formatter.text_filter_.emplace(*text);
  if (const auto field = options.value("where")) {
    TRY_ASSIGN(formatter.field_filter_, decode::FieldFilter::parse(*field));
  }
  if (::isatty(STDOUT_FILENO) == 1) return formatter;
  formatter.warns_of_ambiguity_ = !is_kafka_tool_mode();
  static std::array<char, 64 << 10> buffer;
  std::setvbuf(stdout, buffer.data(), _IOFBF, buffer.size());
  return formatter;
}

bool ConsoleFormatter::passes_filters(std::string_view topic, const OutputRecord& record) {
  bool has_failed = false;
  const auto json_of =
      [&has_failed](const std::optional<DecodedPart>& part) -> std::optional<std::string_view> {
    has_failed |= part && !part->text;
    return part && part->text ? std::optional<std::string_view>(*part->text) : std::nullopt;
  };
  const auto reject = [&] {
    unsearched_count_ += has_failed ? 1 : 0;
    return false;
  };
  const auto key = key_filter_ || text_filter_ ? decoder_.decode_key(topic, record) : std::nullopt;
  if (key_filter_ && !decode::is_wanted_key(*key_filter_, record.key, json_of(key))) return reject();
  const auto value = text_filter_ || field_filter_ ? decoder_.decode_value(topic, record) : std::nullopt;
  const auto json = value ? json_of(value) : record.value;
  if (field_filter_ && !(json && field_filter_->matches(*json))) return reject();
  const auto has_text = [this](std::optional<std::string_view> bytes) {
    return text_filter_->matches(bytes);
  };
  return !text_filter_ || has_text(record.key) || has_text(record.value) || has_text(json_of(key)) ||
         has_text(json_of(value)) ||
         std::ranges::any_of(record.headers,
                             [&](const auto& one) { return has_text(one.first) || has_text(one.second); }) ||
         reject();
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
  if (printer_.prints_key() && !is_raw_) replace("key", decoder_.decode_key(topic, record), record.key);
  if (printer_.prints_value() && !is_raw_)
    replace("value", decoder_.decode_value(topic, record), record.value);
  for (auto& header : record.headers) {
    if (printer_.prints_headers()) replace("header", decoder_.decode_header(header.second), header.second);
  }
  printer_.append(record, text_);
  if (const char* why = warns_of_ambiguity_ ? printer_.ambiguity_of(record) : nullptr) {
    warns_of_ambiguity_ = false;
    fmt::print(
        stderr,
        "WARN The record at offset {} of {}-{} {}, which text output cannot represent. Use -o json, and "
        "copy records with `penstock produce --input json`.\n",
        record.offset, topic, record.partition, why);
  }
}

void ConsoleFormatter::format_structured(std::string_view topic, OutputRecord& record) {
  const auto key = is_raw_ ? std::nullopt : decoder_.decode_key(topic, record);
  const auto value = is_raw_ ? std::nullopt : decoder_.decode_value(topic, record);
  if (key && !key->text) add_failure("key", topic, record, key->text.error());
  if (value && !value->text) add_failure("value", topic, record, value->text.error());
  json_.truncate(0);
  write_record_json(topic, record, key, value, json_);
  json_.raw('\n');
  if (format_ == Format::kYaml) {
    text_ = json_as_yaml(json_.text());
  } else {
    text_ = json_.text();
  }
}

base::Result<> ConsoleFormatter::check_decoded() const {
  if (unsearched_count_ > 0 && !tolerates_failures_)
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("Failed to decode {} of the records, so the filter may have missed them",
                                  unsearched_count_));
  if (failure_count_ == 0 || tolerates_failures_) return {};
  return base::fail(
      base::Errc::kCorrupt,
      fmt::format("Failed to decode {} of the keys, values and headers, and printed their bytes",
                  failure_count_));
}

}  // namespace penstock::cli
