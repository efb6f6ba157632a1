#include "kafka/backup/chunk_reader.h"

#include <utility>

#include "base/transfer/pipeline.h"

namespace penstock::backup {

namespace {

struct DownloadedChunk {
  transfer::Queue::Permit permit;
  base::Result<base::Bytes> content;
};

aio::Task<DownloadedChunk> download_chunk(Bucket& bucket, std::string folder, ObjectRef object,
                                          transfer::Queue::Permit permit) {
  base::Result<base::Bytes> content = co_await bucket.read(std::move(folder), std::move(object));
  co_return DownloadedChunk{std::move(permit), std::move(content)};
}

}  // namespace

aio::Task<base::Result<>> read_chunks(Bucket& bucket, std::string folder, std::span<const Chunk> chunks,
                                      ChunkVisitor visit) {
  transfer::Pipeline<DownloadedChunk> downloads;
  base::Result<> outcome;
  for (std::size_t next = 0, started = 0; outcome && next < chunks.size(); ++next) {
    for (; started < chunks.size(); ++started) {
      const ObjectRef& object = chunks[started].object;
      auto permit = bucket.try_reserve(object.size_bytes);
      if (!permit && !downloads.is_empty()) break;
      if (!permit) {
        CO_TRY_ASSIGN(permit, co_await bucket.reserve(object.size_bytes));
      }
      downloads.push(download_chunk(bucket, folder, object, std::move(*permit)));
    }
    DownloadedChunk downloaded = co_await downloads.pop();
    outcome = co_await visit(chunks[next], std::move(downloaded.content));
    if (outcome) downloaded.permit.complete();
  }
  co_await downloads.clear();
  co_return outcome;
}

aio::Task<base::Result<ChunkIndex>> read_chunk_index(Bucket& bucket, std::string folder, ObjectRef index) {
  if (index.name.empty()) co_return ChunkIndex();
  CO_TRY_ASSIGN(transfer::Queue::Permit permit, co_await bucket.reserve(index.size_bytes));
  auto chunks = co_await bucket.read_index(std::move(folder), std::move(index));
  if (chunks) permit.complete();
  co_return chunks;
}

}  // namespace penstock::backup
