#include "cli/producer/record_chunk.h"

namespace penstock::producer {

namespace {

void write_chunk_bytes(base::ByteWriter& writer, const std::optional<base::ByteSpan>& bytes) {
  writer.write_varlong(bytes ? std::ssize(*bytes) : -1);
  if (bytes) writer.write_bytes(*bytes);
}

std::optional<base::ByteSpan> read_chunk_bytes(base::ByteReader& reader) {
  const std::int64_t size = reader.read_varlong();
  if (size < 0) return std::nullopt;
  return reader.read_span(static_cast<std::size_t>(size));
}

}  // namespace

void RecordChunk::add(const OutgoingRecord& record) {
  bytes_.write_varlong(record.tag);
  bytes_.write_varint(record.partition.value_or(-1));
  bytes_.write_int8(record.timestamp ? 1 : 0);
  if (record.timestamp) bytes_.write_varlong(*record.timestamp);
  write_chunk_bytes(bytes_, record.key);
  write_chunk_bytes(bytes_, record.value);
  bytes_.write_varlong(std::ssize(record.headers));
  for (const kafka::RecordHeader& header : record.headers) {
    write_chunk_bytes(bytes_, base::as_bytes(header.key));
    write_chunk_bytes(bytes_, header.value);
  }
}

std::optional<OutgoingRecord> RecordChunk::take() {
  if (is_empty()) return std::nullopt;
  base::ByteReader reader(bytes_.span().subspan(taken_bytes_));
  OutgoingRecord record{.tag = reader.read_varlong()};
  if (const std::int32_t partition = reader.read_varint(); partition >= 0) record.partition = partition;
  if (reader.read_int8() != 0) record.timestamp = reader.read_varlong();
  record.key = read_chunk_bytes(reader);
  record.value = read_chunk_bytes(reader);
  headers_.resize(static_cast<std::size_t>(reader.read_varlong()));
  for (kafka::RecordHeader& header : headers_) {
    header.key = base::as_text(read_chunk_bytes(reader).value_or(base::ByteSpan()));
    header.value = read_chunk_bytes(reader);
  }
  record.headers = headers_;
  taken_bytes_ = bytes_.size() - reader.remaining();
  return record;
}

}  // namespace penstock::producer
