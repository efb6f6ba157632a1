// Reads a file that has Strimzi's resources among other documents.
#include <algorithm>

#include "base/text.h"
#include "base/text_decoding.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/document/reader.h"

namespace penstock::importer::strimzi {
namespace {

constexpr int kSkippedDocumentsMax = 100;

// The document may not parse, so this looks only at its words. In doubt, it returns true.
bool may_be_imported(std::string_view document) {
  const std::vector<std::string> words = base::split_words(document, " \t\r\n:,\"'{}[]");
  int unexplained_versions = 0;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] == "apiVersion" && words[i].starts_with(kApiGroup)) ++unexplained_versions;
    if (words[i - 1] != "kind") continue;
    if (std::ranges::find(kImportedKinds, words[i]) != std::end(kImportedKinds)) return true;
    if (words[i].starts_with("Kafka") && !words[i].ends_with("List")) --unexplained_versions;
  }
  return unexplained_versions > 0;
}

std::string why_skipped(std::string_view document, int line) {
  const std::string reason = "The document that starts here is not a valid manifest. It is skipped";
  if (document.contains("KafkaConnect")) {
    // The padding gives the error the line number that it has in the file.
    const auto parsed =
        resources::parse_manifest(std::string(static_cast<std::size_t>(line - 1), '\n').append(document));
    if (!parsed) return reason + ": " + parsed.error().what() + ".";
  }
  return reason + ", because it is not a Kafka, KafkaNodePool, KafkaTopic or KafkaUser.";
}

// Replaces each invalid, unrelated document with empty lines, so that the others keep their line numbers.
// At a limit it leaves the remaining documents to the reader, which then refuses the file.
std::string without_unrelated_flaws(const std::string& file, std::string_view text,
                                    std::vector<Finding>& findings) {
  std::string kept;
  std::size_t expanded_bytes = 0;
  for (int line = 1, skipped = 0;
       !text.empty() && skipped < kSkippedDocumentsMax && expanded_bytes < document::kExpandedBytesMax;) {
    std::size_t end = text.find("\n---");
    while (end != std::string_view::npos && !base::trim(text.substr(end + 4, 1)).empty())
      end = text.find("\n---", end + 1);
    const std::string_view one = text.substr(0, end == std::string_view::npos ? end : end + 1);
    const int lines = base::count_line_breaks(one);
    if (const auto parsed = resources::parse_manifest(one)) {
      for (const auto& document : *parsed)
        expanded_bytes += document.object->dump(-1, ' ', false, Json::error_handler_t::replace).size();
      kept += one;
    } else if (parsed.error().code() == base::Errc::kLimitExceeded || may_be_imported(one)) {
      break;
    } else {
      findings.push_back({.severity = Severity::kWarning,
                          .file = file,
                          .line = line,
                          .reason = why_skipped(one, line),
                          .action = "If you need it, correct it and import again."});
      kept += "---" + std::string(static_cast<std::size_t>(lines), '\n');
      ++skipped;
    }
    line += lines;
    text.remove_prefix(one.size());
  }
  return kept.append(text);
}

}  // namespace

// A duplicate key is an error here, because it could hide a listener's authentication or a whole resource.
base::Result<> read_manifests(const std::string& file, std::string_view bytes, std::vector<Input>& inputs,
                              std::vector<Finding>& findings) {
  std::vector<std::string> warnings;
  auto documents = resources::parse_manifest(bytes, resources::ManifestMode::kStrict, &warnings);
  if (!documents && documents.error().code() != base::Errc::kLimitExceeded) {
    TRY_ASSIGN(const std::string text, base::decode_by_byte_order_mark(bytes));
    documents = resources::parse_manifest(without_unrelated_flaws(file, text, findings),
                                          resources::ManifestMode::kStrict, &warnings);
  }
  if (!documents) return base::fail(documents.error());
  for (const std::string& warning : warnings)
    findings.push_back(
        {.severity = Severity::kNote, .reason = file + ", " + warning + ".", .action = "Check that line."});
  for (resources::ManifestDocument& document : *documents) inputs.push_back({file, std::move(document)});
  return {};
}

}  // namespace penstock::importer::strimzi
