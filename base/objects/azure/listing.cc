#include "base/objects/azure/listing.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/objects/azure/blob_name.h"
#include "base/rest/timestamps.h"
#include "base/rest/xml.h"

namespace penstock::objects::azure {

namespace {

std::unexpected<StoreError> invalid_listing(const std::string& why) {
  return store_failure(Fault::kCorrupt, "invalid List Blobs response: " + why);
}

StoreResult<> add_entry(const rest::XmlElement& entry, std::string key, ListPage& page) {
  static const RE2 kSize(R"((\d+))");
  const rest::XmlElement& properties = entry["Properties"];
  // Such an account lists directories as blobs, in another order, and keeps them when they are empty.
  if (!properties["ResourceType"].text.empty()) {
    return store_failure(Fault::kInvalidRequest,
                         "the storage account has a hierarchical namespace (Data Lake Storage), which is not "
                         "supported; use an account without one");
  }
  if (entry.name == "BlobPrefix") {
    if (key.ends_with('/') && validate_key(key.substr(0, key.size() - 1)))
      page.folders.push_back(std::move(key));
    return {};
  }
  std::int64_t size_bytes = 0;
  const auto modified_ms = rest::parse_http_time(properties["Last-Modified"].text);
  if (!modified_ms || !RE2::FullMatch(properties["Content-Length"].text, kSize, &size_bytes))
    return invalid_listing("a blob has no valid Content-Length or Last-Modified");
  if (validate_key(key)) page.objects.push_back({std::move(key), size_bytes, *modified_ms});
  return {};
}

}  // namespace

StoreResult<ListPage> parse_blob_page(std::string_view body, std::string_view store_prefix,
                                      const ListRequest& request) {
  const auto root = rest::parse_xml(body);
  if (!root || root->name != "EnumerationResults" || (*root)["Blobs"].name.empty() ||
      (*root)["NextMarker"].name.empty())
    return invalid_listing("it is not an EnumerationResults with Blobs and NextMarker");
  ListPage page{.next_page_token = (*root)["NextMarker"].text};
  if (!page.next_page_token.empty() && page.next_page_token == request.page_token)
    return invalid_listing("its marker has not advanced");
  const std::string requested = std::string(store_prefix) + request.prefix;
  for (const rest::XmlElement& entry : (*root)["Blobs"].children) {
    const std::string name = key_of_blob(entry["Name"].text);
    if (name.empty() || !name.starts_with(requested))
      return invalid_listing("a name is outside the requested prefix");
    TRY(add_entry(entry, name.substr(store_prefix.size()), page));
  }
  std::ranges::sort(page.objects, {}, &ObjectInfo::key);
  std::ranges::sort(page.folders);
  return page;
}

}  // namespace penstock::objects::azure
