#include "kafka/backup/contents.h"

#include <array>
#include <concepts>
#include <type_traits>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include "kafka/backup/history.h"

namespace penstock::backup {

namespace {

constexpr std::int64_t kContentsVersion = 1;

template <typename T, typename Plain>
concept Is = std::same_as<std::remove_const_t<T>, Plain>;

// These functions give the order of the stored fields. Changing one needs a new format version.
void each_field(Is<ObjectRef> auto& v, auto& visit) { visit(v.name, v.size_bytes, v.sha256); }
void each_field(Is<BatchId> auto& v, auto& visit) { visit(v.offset, v.leader_epoch, v.crc); }
void each_field(Is<Chunk> auto& v, auto& visit) {
  visit(v.start_offset, v.end_offset, v.last_batch, v.object);
}
void each_field(Is<PartitionEntry> auto& v, auto& visit) {
  visit(v.start_offset, v.end_offset, v.size_bytes, v.index);
}
void each_field(Is<TopicEntry> auto& v, auto& visit) {
  visit(v.name, v.id, v.replication_factor, v.is_compacted, v.configs, v.inherited, v.partitions);
}
void each_field(Is<OffsetEntry> auto& v, auto& visit) { visit(v.topic, v.partition, v.offset, v.metadata); }
void each_field(Is<GroupEntry> auto& v, auto& visit) { visit(v.id, v.is_share_group, v.offsets); }
void each_field(Is<Contents> auto& v, auto& visit) { visit(v.topics, v.groups, v.settings); }
void each_field(Is<CommitMarker> auto& v, auto& visit) {
  visit(v.producer_id, v.producer_epoch, v.time_ms, v.has_own_epoch);
}
void each_field(Is<OffsetCommit> auto& v, auto& visit) {
  visit(v.offset, v.metadata, v.marker, v.has_gap_after);
}
void each_field(Is<CommitSeries> auto& v, auto& visit) {
  visit(v.group, v.topic, v.partition, v.has_gap_before, v.commits);
}
void each_field(Is<MirroredTopic> auto& v, auto& visit) { visit(v.name, v.complete_ms, v.is_at_source_end); }
void each_field(Is<History> auto& v, auto& visit) { visit(v.series, v.mirrored_topics, v.unfinished_topics); }

class FieldWriter {
 public:
  void operator()(const auto&... fields) { (write(fields), ...); }
  base::Bytes take() { return out_.take(); }

 private:
  void write(std::int64_t number) { out_.write_varlong(number); }
  void write(bool flag) { out_.write_varlong(flag ? 1 : 0); }
  void write(const std::string& text) {
    out_.write_varlong(std::ssize(text));
    out_.write_text(text);
  }
  void write(const Configs& configs) {
    out_.write_varlong(std::ssize(configs));
    for (const auto& [name, value] : configs) (*this)(name, value);
  }
  template <typename T>
  void write(const std::vector<T>& items) {
    out_.write_varlong(std::ssize(items));
    for (const T& item : items) write(item);
  }
  void write(const auto& entry) { each_field(entry, *this); }

  base::ByteWriter out_;
};

class FieldReader {
 public:
  explicit FieldReader(base::ByteSpan bytes) : in_(bytes) {}
  void operator()(auto&... fields) { (read(fields), ...); }
  const base::ByteReader& input() const { return in_; }

 private:
  // Every element takes at least one byte.
  std::size_t read_count() {
    const std::int64_t count = in_.read_varlong();
    if (count >= 0 && static_cast<std::size_t>(count) <= in_.remaining())
      return static_cast<std::size_t>(count);
    in_.fail("a length exceeds the remaining bytes");
    return 0;
  }
  void read(std::int64_t& number) { number = in_.read_varlong(); }
  void read(bool& flag) { flag = in_.read_varlong() != 0; }
  void read(std::string& text) { text = base::as_text(in_.read_span(read_count())); }
  void read(Configs& configs) {
    for (std::size_t left = read_count(); left > 0 && !in_.failed(); --left) {
      std::string name;
      read(name);
      read(configs[name]);
    }
  }
  template <typename T>
  void read(std::vector<T>& items) {
    for (std::size_t left = read_count(); left > 0 && !in_.failed(); --left) read(items.emplace_back());
  }
  void read(auto& entry) { each_field(entry, *this); }

  base::ByteReader in_;
};

template <typename T>
base::Bytes encode_versioned(const T& value) {
  FieldWriter writer;
  writer(kContentsVersion, value);
  return writer.take();
}

template <typename T>
base::Result<T> decode_versioned(base::ByteSpan bytes) {
  FieldReader reader(bytes);
  std::int64_t version = 0;
  reader(version);
  if (version > kContentsVersion)
    return base::fail(base::Errc::kUnsupported, fmt::format("format version {} is not supported", version));
  T value;
  reader(value);
  if (reader.input().failed()) return base::fail(base::Errc::kCorrupt, reader.input().failure());
  if (version != kContentsVersion || reader.input().remaining() > 0)
    return base::fail(base::Errc::kCorrupt, "it has an invalid version or trailing bytes");
  return value;
}

}  // namespace

base::Bytes encode_contents(const Contents& contents) { return encode_versioned(contents); }
base::Bytes encode_index(const ChunkIndex& index) { return encode_versioned(index); }
base::Result<Contents> decode_contents(base::ByteSpan bytes) { return decode_versioned<Contents>(bytes); }
base::Result<ChunkIndex> decode_index(base::ByteSpan bytes) { return decode_versioned<ChunkIndex>(bytes); }
base::Bytes encode_history(const History& history) { return encode_versioned(history); }
base::Result<History> decode_history(base::ByteSpan bytes) { return decode_versioned<History>(bytes); }

std::string digest_of(base::ByteSpan bytes) {
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest{};
  SHA256(bytes.data(), bytes.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

}  // namespace penstock::backup
