// Percent-encodes the paths, queries and forms of requests (RFC 3986).
//
// Threads: pure functions.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace penstock::rest {

using Fields = std::map<std::string, std::string>;

// Percent-encodes everything but the unreserved characters.
std::string encode_value(std::string_view value);
// Percent-encodes everything but the slashes and the unreserved characters.
std::string encode_path(std::string_view path);
// Returns "name=value&name=value" with percent-encoded values, for a query or a form.
std::string encode_query(const Fields& query);
// Returns "PATH?QUERY", or only the path if the query is empty.
std::string encode_target(std::string_view path, const Fields& query);
// Returns a line "name: value" for each header. Nothing is encoded.
std::string format_headers(const Fields& headers);

}  // namespace penstock::rest
