#include <gtest/gtest.h>

#include "base/net/http_client.h"

namespace penstock::net::redirect_test {
namespace {

std::string follow(const std::string& from, std::string_view location) {
  const auto to = resolve_redirect(parse_http_url(from).value(), location);
  return to ? (to->is_tls ? "https://" : "http://") + to->authority + to->target : to.error().what();
}

TEST(Redirect, ResolvesEachFormOfLocation) {
  const std::string from = "https://a.example:8443/b/c?d";
  EXPECT_EQ(follow(from, "HTTPS://e.example/f#g"), "https://e.example/f");
  EXPECT_EQ(follow(from, "//e.example"), "https://e.example/");
  EXPECT_EQ(follow(from, "/e/?f=../g"), "https://a.example:8443/e/?f=../g");
  EXPECT_EQ(follow(from, "e"), "https://a.example:8443/b/e");
  EXPECT_EQ(follow(from, "../../e"), "https://a.example:8443/e");
  EXPECT_EQ(follow(from, "?e"), "https://a.example:8443/b/c?e");
  EXPECT_EQ(follow("http://a.example", "https://a.example/b"), "https://a.example/b");
}

TEST(Redirect, RefusesDowngradesAndOtherSchemes) {
  EXPECT_EQ(follow("https://a.example", "http://a.example/b"),
            "refusing a redirect from https to http://a.example");
  for (const char* location : {"file:///keys.json", "/a b", "/a\r\nHeader: b"})
    EXPECT_TRUE(follow("https://a.example", location).starts_with("invalid Location")) << location;
}

}  // namespace
}  // namespace penstock::net::redirect_test
