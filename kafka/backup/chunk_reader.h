// Reads the chunks of one partition in order, and downloads as many ahead as the bucket's window allows.
//
// Threads: the bucket's reactor. The arguments outlive the calls.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "kafka/backup/bucket.h"

namespace penstock::backup {

// `content` has the result of Bucket::read(). The visitor must not reserve anything from the bucket.
using ChunkVisitor =
    std::function<aio::Task<base::Result<>>(const Chunk& chunk, base::Result<base::Bytes> content)>;

// It stops at the visitor's first error, and returns that.
aio::Task<base::Result<>> read_chunks(Bucket& bucket, std::string folder, std::span<const Chunk> chunks,
                                      ChunkVisitor visit);

// This is Bucket::read_index() within the bucket's window.
aio::Task<base::Result<ChunkIndex>> read_chunk_index(Bucket& bucket, std::string folder, ObjectRef index);

}  // namespace penstock::backup
