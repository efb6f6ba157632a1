#include "cli/console/record_scan.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/text_decoding.h"

namespace penstock::console {

using base::Result;
using Json = nlohmann::json;
using Bytes = std::optional<base::ByteSpan>;

namespace {

constexpr std::size_t kBatchBytesMax = 32 << 20;

struct Cuts {
  std::size_t field_bytes, header_bytes, headers;
};
constexpr Cuts kInList{4 << 10, 256, 20};
constexpr Cuts kWhole{1 << 20, 4 << 10, 500};

struct DecodedRecord {
  std::optional<decode::DecodedField> key{}, value{};
};

Bytes json_bytes(const std::optional<decode::DecodedField>& field) {
  return field && field->json ? Bytes(base::as_bytes(*field->json)) : std::nullopt;
}

class Scanner {
 public:
  Scanner(Fetched fetched, const RecordQuery& query)
      : batches_(fetched.batches, std::move(fetched.aborted)),
        last_stable_(fetched.last_stable),
        query_(query),
        text_(query.text.value_or("")),
        step_{.next = query.from} {}

  Result<Step> scan() {
    while (step_.next < query_.to && step_.bytes < kStepBytesMax && !is_full()) {
      const auto batch = batches_.next();
      if (!batch && step_.next == query_.from)
        return base::fail(
            batch.error().context(fmt::format("Failed to read the record batch at offset {}", step_.next)));
      if (!batch || !*batch) break;
      if (const Result<> read = read_batch(**batch); !read) pass_over(**batch, read.error());
    }
    step_.next = std::min(step_.next, query_.to);
    return std::move(step_);
  }

 private:
  bool is_full() const {
    return decoded_bytes_ >= kStepBytesMax || (!query_.keeps_last && step_.records.size() >= query_.limit);
  }

  Result<> read_batch(const kafka::RecordBatchView& batch) {
    const auto visit = [&](const kafka::Record& record) {
      const std::int64_t offset = record.offset.value();
      if (batch.is_control() || offset < query_.from || offset >= query_.to) return true;
      look_at(batch, record);
      step_.next = offset + 1;
      return !is_full();
    };
    TRY_ASSIGN(const bool is_complete, kafka::visit_records(batch, decompressor_, kBatchBytesMax, visit));
    if (is_complete) step_.next = std::max(step_.next, batch.next_offset().value());
    return {};
  }

  // Anybody who may produce can write a batch that is too large here; what lies behind it is still to be
  // seen.
  void pass_over(const kafka::RecordBatchView& batch, const base::Error& why) {
    const std::int64_t first = std::max(step_.next, batch.base_offset().value());
    const std::int64_t last = batch.last_offset().value();
    step_.next = std::max(step_.next, std::min(last, query_.to - 1) + 1);
    step_.bytes += kStepBytesMax;  // It may have cost as much.
    if (first >= query_.to) return;
    const std::string which = first >= last ? "" : fmt::format("offsets {} to {}: ", first, last);
    keep({.offset = first, .timestamp = batch.max_timestamp(), .flaw = which + why.what()});
  }

  void look_at(const kafka::RecordBatchView& batch, const kafka::Record& record) {
    ++step_.looked;
    step_.bytes += record.size_bytes;
    if (!step_.first_timestamp) step_.first_timestamp = record.timestamp;
    step_.last_timestamp = record.timestamp;
    DecodedRecord decoded{.key = decode_part(record, true)};
    if (!has_key(record, decoded)) return count_undecoded(decoded);
    decoded.value = decode_part(record, false);
    if (!has_text(record, decoded) || !has_field(record, decoded)) return count_undecoded(decoded);
    Found found = found_of(record, std::move(decoded));
    if (batch.is_transactional() && found.offset >= last_stable_) found.transaction = "pending";
    if (batches_.is_aborted()) found.transaction = "aborted";
    keep(std::move(found));
  }

  std::optional<decode::DecodedField> decode_part(const kafka::Record& record, bool is_key) {
    const Bytes bytes = is_key ? record.key : record.value;
    if (!query_.decode || !bytes) return std::nullopt;
    decode::EncodedField field{.is_key = is_key, .bytes = base::as_text(*bytes)};
    for (const kafka::RecordHeader& header : record.headers()) {
      if (header.key == decode::schema_header_name(is_key))
        field.schema_header = header.value.transform(base::as_text);
    }
    auto decoded = query_.decode(field);
    if (!decoded) return decoded;
    decoded_bytes_ += decoded->cost_bytes;
    step_.bytes += decoded->cost_bytes - std::min(decoded->cost_bytes, bytes->size());
    return decoded;
  }

  void count_undecoded(const DecodedRecord& decoded) {
    if ((decoded.key && !decoded.key->json) || (decoded.value && !decoded.value->json)) ++step_.undecoded;
  }

  void keep(Found found) {
    step_.records.push_back(std::move(found));
    if (step_.records.size() <= query_.limit) return;
    step_.records.pop_front();
    ++step_.dropped;
  }

  bool has_text(Bytes bytes) const { return text_.matches(bytes.transform(base::as_text)); }

  bool has_key(const kafka::Record& record, const DecodedRecord& decoded) const {
    return !query_.key || decode::is_wanted_key(*query_.key, record.key.transform(base::as_text),
                                                json_bytes(decoded.key).transform(base::as_text));
  }

  bool has_text(const kafka::Record& record, const DecodedRecord& decoded) const {
    if (!query_.text || has_text(record.key) || has_text(record.value)) return true;
    if (has_text(json_bytes(decoded.key)) || has_text(json_bytes(decoded.value))) return true;
    return std::ranges::any_of(record.headers(), [this](const kafka::RecordHeader& header) {
      return has_text(base::as_bytes(header.key)) || has_text(header.value);
    });
  }

  bool has_field(const kafka::Record& record, const DecodedRecord& decoded) const {
    const Bytes json = decoded.value ? json_bytes(decoded.value) : record.value;
    return !query_.field || (json && query_.field->matches(base::as_text(*json)));
  }

  Found found_of(const kafka::Record& record, DecodedRecord decoded) const {
    const Cuts cuts = query_.is_whole ? kWhole : kInList;
    Found found{
        .offset = record.offset.value(), .timestamp = record.timestamp, .header_count = record.header_count};
    const auto cut = [&found](Bytes bytes, std::size_t most) -> std::optional<Field> {
      if (!bytes) return std::nullopt;
      // Not within a character.
      for (int i = 0; i < 3 && most < bytes->size() && ((*bytes)[most] & 0xc0) == 0x80; ++i) --most;
      found.is_cut |= most < bytes->size();
      return Field{std::string(base::as_text(*bytes).substr(0, most)), bytes->size()};
    };
    const auto field_of = [&](Bytes bytes, std::optional<decode::DecodedField>& with_schema) {
      std::optional<Field> field = cut(bytes, cuts.field_bytes);
      if (std::optional<Field> json = cut(json_bytes(with_schema), cuts.field_bytes)) {
        // A swap, unlike an assignment, frees the memory of the whole text.
        with_schema->json->swap(json->bytes);
        field->decoded_size = json->size;
      }
      if (field) field->decoded = std::move(with_schema);
      return field;
    };
    found.key = field_of(record.key, decoded.key);
    found.value = field_of(record.value, decoded.value);
    for (const kafka::RecordHeader& header : record.headers()) {
      found.is_cut |= found.headers.size() == cuts.headers;
      if (found.headers.size() == cuts.headers) break;
      found.headers.emplace_back(cut(base::as_bytes(header.key), cuts.header_bytes)->bytes,
                                 cut(header.value, cuts.header_bytes));
    }
    return found;
  }

  kafka::CommittedCursor batches_;
  const std::int64_t last_stable_;
  const RecordQuery& query_;
  const decode::TextFilter text_;
  kafka::Decompressor decompressor_;
  Step step_;
  std::size_t decoded_bytes_ = 0;
};

Json json_of(const std::optional<Field>& field) {
  static const RE2 kControl(R"([\x00-\x08\x0b\x0c\x0e-\x1f])", RE2::Latin1);
  Json json;
  if (!field) return json;
  json["size"] = field->size;
  json["cut"] = field->bytes.size() < field->size;
  const bool is_text = base::is_well_formed_utf8(field->bytes) && !RE2::PartialMatch(field->bytes, kControl);
  json[is_text ? "text" : "base64"] = is_text ? field->bytes : base::encode_base64(field->bytes);
  if (!field->decoded) return json;
  if (!field->decoded->json) {
    json["error"] = field->decoded->json.error().what();
    return json;
  }
  Json& decoded = json["decoded"];
  decoded["text"] = *field->decoded->json;
  decoded["size"] = field->decoded_size;
  decoded["cut"] = field->decoded->json->size() < field->decoded_size;
  decoded["type"] = decode::type_name(field->decoded->type);
  decoded["name"] = field->decoded->record_type.substr(0, 2 * decode::kSchemaNameBytesMax);
  if (field->decoded->id) decoded["schemaId"] = field->decoded->id->text();
  return json;
}

}  // namespace

Result<Step> scan_records(Fetched fetched, const RecordQuery& query) {
  return Scanner(std::move(fetched), query).scan();
}

Json json_of(const Step& step, std::int32_t partition) {
  Json json = {
      {"next", step.next}, {"looked", step.looked}, {"bytes", step.bytes}, {"dropped", step.dropped}};
  if (step.undecoded > 0) json["undecoded"] = step.undecoded;
  if (step.first_timestamp) json["firstTimestamp"] = *step.first_timestamp;
  if (step.last_timestamp) json["lastTimestamp"] = *step.last_timestamp;
  Json& records = json["records"] = Json::array();
  for (const Found& found : step.records) {
    Json one = {{"partition", partition},        {"offset", found.offset},
                {"timestamp", found.timestamp},  {"key", json_of(found.key)},
                {"value", json_of(found.value)}, {"headerCount", found.header_count},
                {"isCut", found.is_cut}};
    if (found.transaction != nullptr) one["transaction"] = found.transaction;
    if (!found.flaw.empty()) one["flaw"] = found.flaw;
    Json& headers = one["headers"] = Json::array();
    for (const auto& [key, value] : found.headers)
      headers.push_back({{"key", key}, {"value", json_of(value)}});
    records.push_back(std::move(one));
  }
  return json;
}

}  // namespace penstock::console
