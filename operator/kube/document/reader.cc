#include "operator/kube/document/reader.h"

#include <algorithm>
#include <cerrno>

#include <fmt/core.h>

#include "base/text.h"
#include "base/text_decoding.h"
#include "operator/kube/document/parsers.h"

namespace penstock::document {
namespace {

constexpr std::string_view kJsonWhitespace = " \t\r\n";

std::string too_large(std::string_view name) {
  return fmt::format("{} is larger than the limit of {} bytes", name, kFileBytesMax);
}

std::string_view skip_whitespace(std::string_view text) { return base::trim_start(text, kJsonWhitespace); }

// Decides which parser's error is more useful when both have failed.
bool is_meant_as_json(std::string_view text) {
  text = skip_whitespace(text);
  if (text.starts_with('{')) return skip_whitespace(text.substr(1)).starts_with('"');
  return !text.starts_with("---") && !text.starts_with('#');
}

// Like kubectl, this reads JSON objects for as long as it can, and then reads the rest as YAML.
base::Result<> parse_json_then_yaml(std::string_view text, TreeBuilder& builder) {
  for (int line = 1; !skip_whitespace(text).empty();) {
    const TreeBuilder::Checkpoint checkpoint = builder.checkpoint();
    const auto size = parse_json_value(text, line, builder);
    if (!size) {
      if (size.error().code() == base::Errc::kLimitExceeded) return base::fail(size.error());
      builder.restore(checkpoint);
      auto parsed = parse_yaml(text, line, builder);
      if (!parsed && is_meant_as_json(text)) return base::fail(size.error());
      return parsed;
    }
    line += base::count_line_breaks(text.substr(0, *size));
    text.remove_prefix(*size);
  }
  return {};
}

base::Result<std::string> decode(std::string_view bytes, TreeBuilder& builder) {
  if (bytes.size() > kFileBytesMax) return base::fail(base::Errc::kLimitExceeded, too_large("the input"));
  TRY_ASSIGN(std::string text, base::decode_by_byte_order_mark(bytes));
  return builder.mark_invalid_bytes(std::move(text));
}

}  // namespace

base::Result<Stream> read_stream(std::string_view bytes, DuplicateKeys duplicates) {
  TreeBuilder builder(duplicates);
  TRY_ASSIGN(const std::string text, decode(bytes, builder));
  TRY(skip_whitespace(text).starts_with('{') ? parse_json_then_yaml(text, builder)
                                             : parse_yaml(text, 1, builder));
  return builder.take_stream();
}

base::Result<NodePtr> read_json(std::string_view bytes, DuplicateKeys duplicates) {
  TreeBuilder builder(duplicates);
  TRY_ASSIGN(const std::string decoded, decode(bytes, builder));
  const std::string_view text = decoded;
  TRY_ASSIGN(const std::size_t size, parse_json_value(text, 1, builder));
  if (const std::string_view rest = skip_whitespace(text.substr(size)); !rest.empty()) {
    return invalid_at(1 + base::count_line_breaks(text.substr(0, text.size() - rest.size())),
                      "unexpected text after the JSON value");
  }
  const Stream stream = builder.take_stream();
  return stream.documents.empty() ? std::make_shared<const Node>() : stream.documents.front().root;
}

base::Result<std::string> read_file(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
  if (!file) return base::fail(base::Error::from_errno(errno, "cannot read " + path));
  return read_file(file.get(), path);
}

base::Result<std::string> read_file(std::FILE* file, const std::string& name) {
  std::string bytes;
  char buffer[16384];
  while (const std::size_t size = std::fread(buffer, 1, sizeof buffer, file)) {
    if (bytes.size() + size > kFileBytesMax) return base::fail(base::Errc::kLimitExceeded, too_large(name));
    bytes.append(buffer, size);
  }
  if (std::ferror(file) != 0) return base::fail(base::Error::from_errno(errno, "cannot read " + name));
  return bytes;
}

}  // namespace penstock::document
