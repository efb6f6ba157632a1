// Reads YAML and JSON as kubectl does. Manifests, kubeconfigs and penstock-local's API all use this reader.
//
// Source: the behavior of kubectl 1.34. docs/reference/manifests.md lists the rules and the differences.
// Errors: kInvalidArgument or kLimitExceeded. A message starts with "line N: " unless the whole input is too
// large. The caller adds the file name.
// Threads: pure functions, except for the two that read a file.
#pragma once

#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace penstock::document {

struct Node;

// Each limit applies to one file or request body. An alias counts as a copy of its anchor's value.
inline constexpr std::size_t kFileBytesMax = 4 << 20;
inline constexpr std::size_t kExpandedBytesMax = 16 << 20;  // The total size of all keys and scalars.
inline constexpr std::size_t kValuesMax = 300'000;          // Scalars, sequences and mappings.
inline constexpr std::size_t kDepthMax = 100;
inline constexpr std::size_t kDocumentsMax = 10'000;
inline constexpr std::size_t kWarningsMax = 20;  // Further warnings are dropped.

// kubectl keeps the last value of a duplicate key. Callers that must not lose the first value reject it.
enum class DuplicateKeys { kLastWins, kReject };

struct Document {
  int index = 0;  // Starts at 1 and counts empty documents too.
  std::shared_ptr<const Node> root;
};

struct Stream {
  std::vector<Document> documents;  // Empty documents are omitted.
  std::vector<std::string> warnings;
};

// Reads YAML documents or a stream of JSON objects, in UTF-8 or in UTF-16 with a byte order mark.
base::Result<Stream> read_stream(std::string_view bytes, DuplicateKeys duplicates = DuplicateKeys::kLastWins);
// Reads exactly one JSON value.
base::Result<std::shared_ptr<const Node>> read_json(std::string_view bytes, DuplicateKeys duplicates);

// These functions stop reading at kFileBytesMax, so they are safe for pipes and devices.
// ERRORS: kNotFound and the other errors of the system call; kLimitExceeded. Each one names the file.
base::Result<std::string> read_file(const std::string& path);
base::Result<std::string> read_file(std::FILE* file, const std::string& name);

}  // namespace penstock::document
