#include "base/objects/azure/batch.h"

#include <fmt/core.h>
#include <re2/re2.h>

namespace penstock::objects::azure {

std::string format_batch(std::span<const net::HttpClientRequest> requests) {
  std::string body;
  for (std::size_t id = 0; id < requests.size(); ++id) {
    body += fmt::format(
        "--{}\r\nContent-Type: application/http\r\nContent-Transfer-Encoding: binary\r\n"
        "Content-ID: {}\r\n\r\n{} {} HTTP/1.1\r\n{}\r\n",
        kBatchBoundary, id, requests[id].method, requests[id].target, requests[id].headers);
  }
  body += fmt::format("--{}--\r\n", kBatchBoundary);
  return body;
}

std::set<std::size_t> confirmed_deletes(std::string_view body) {
  // Only header lines may lie between the ID, the status and the code, so all three are of the same part.
  static const RE2 kConfirmed(fmt::format(R"((?im)^Content-ID: *(\d{{1,9}})\r\n{0}\r\nHTTP/1\.1 )"
                                          R"((?:202\b|404\b.*\r\n{0}x-ms-error-code: *BlobNotFound\r\n))",
                                          R"((?:\w[\w-]*:.*\r\n)*)"));
  std::set<std::size_t> ids;
  re2::StringPiece rest(body.data(), body.size());
  for (std::size_t id = 0; RE2::FindAndConsume(&rest, kConfirmed, &id);) ids.insert(id);
  return ids;
}

}  // namespace penstock::objects::azure
