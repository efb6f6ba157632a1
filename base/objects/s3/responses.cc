#include "base/objects/s3/responses.h"

#include <algorithm>
#include <string>

#include <re2/re2.h>

#include "base/date_time.h"
#include "base/rest/xml.h"
#include "base/text.h"

namespace penstock::objects::s3 {

namespace {

std::unexpected<StoreError> invalid_listing(const std::string& why) {
  return store_failure(Fault::kCorrupt, "invalid ListObjectsV2 response: " + why);
}

// A filter by tag or by size leaves objects out. Some servers also write the conditions that are not set.
bool selects_whole_prefix(const rest::XmlElement& filter, std::string_view store_prefix) {
  return std::ranges::all_of(filter.children, [&](const rest::XmlElement& condition) {
    if (condition.name == "Prefix") return store_prefix.starts_with(condition.text);
    if (!condition.children.empty()) return selects_whole_prefix(condition, store_prefix);
    return base::trim(condition.text).empty() ||
           (condition.name.starts_with("ObjectSize") && condition.text == "0");
  });
}

bool expires_whole_prefix(const rest::XmlElement& rule, std::string_view store_prefix) {
  const rest::XmlElement& expiration = rule["NoncurrentVersionExpiration"];
  // Keys are not reused, so a rule that retains even the newest noncurrent version deletes nothing.
  const std::string& retained = expiration["NewerNoncurrentVersions"].text;
  return rule["Status"].text == "Enabled" && !expiration["NoncurrentDays"].text.empty() &&
         (retained.empty() || retained == "0") && store_prefix.starts_with(rule["Prefix"].text) &&
         selects_whole_prefix(rule["Filter"], store_prefix);
}

}  // namespace

StoreResult<ListPage> parse_list_page(std::string_view body, std::string_view store_prefix,
                                      const ListRequest& request) {
  static const RE2 kSize(R"((\d+))");
  const auto root = rest::parse_xml(body);
  if (!root || root->name != "ListBucketResult") return invalid_listing("it is not a ListBucketResult");
  ListPage page;
  const std::string& is_truncated = (*root)["IsTruncated"].text;
  if (is_truncated == "true") {
    page.next_page_token = (*root)["NextContinuationToken"].text;
    if (page.next_page_token.empty() || page.next_page_token == request.page_token)
      return invalid_listing("it is truncated, but has no new continuation token");
  } else if (is_truncated != "false") {
    return invalid_listing("IsTruncated is missing");
  }
  const std::string requested = std::string(store_prefix) + request.prefix;
  for (const rest::XmlElement& entry : root->children) {
    const bool is_object = entry.name == "Contents";
    if (!is_object && entry.name != "CommonPrefixes") continue;
    const std::string& name = entry[is_object ? "Key" : "Prefix"].text;
    if (name.empty() || !name.starts_with(requested))
      return invalid_listing("a key is outside the requested prefix");
    std::string key = name.substr(store_prefix.size());
    if (!is_object) {
      if (key.ends_with('/') && validate_key(key.substr(0, key.size() - 1)))
        page.folders.push_back(std::move(key));
      continue;
    }
    std::int64_t size_bytes = 0;
    const std::string& modified = entry["LastModified"].text;
    const auto modified_ms = base::parse_date_time_ms(modified);
    // A time without a zone could be local, and deletions depend on it.
    const bool has_zone = modified_ms && modified.find_first_of("Z+-", 10) != std::string::npos;
    if (!has_zone || !RE2::FullMatch(entry["Size"].text, kSize, &size_bytes))
      return invalid_listing("an object has no valid Size or LastModified");
    // The other times of a store have whole seconds, and are compared with this one.
    if (validate_key(key)) page.objects.push_back({std::move(key), size_bytes, *modified_ms / 1000 * 1000});
  }
  std::ranges::sort(page.objects, {}, &ObjectInfo::key);
  std::ranges::sort(page.folders);
  return page;
}

StoreResult<bool> has_noncurrent_expiration(std::string_view body, std::string_view store_prefix) {
  const auto root = rest::parse_xml(body);
  if (!root || !root->name.ends_with("LifecycleConfiguration"))
    return store_failure(Fault::kCorrupt, "the response is not a LifecycleConfiguration");
  return std::ranges::any_of(
      root->children, [&](const rest::XmlElement& rule) { return expires_whole_prefix(rule, store_prefix); });
}

}  // namespace penstock::objects::s3
