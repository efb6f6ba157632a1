#include "base/net/host_check.h"

#include <string>

#include <gtest/gtest.h>

namespace penstock::net::host_check_test {
namespace {

TEST(HostCheck, ThisMachineHasFewNames) {
  for (const char* host : {"localhost", "LocalHost:6443", "127.0.0.1", "127.0.0.1:6443", "127.0.0.2:1",
                           "[::1]", "[::1]:6443", "[0:0:0:0:0:0:0:1]:80"}) {
    EXPECT_TRUE(is_loopback_host(host)) << host;
  }
}

TEST(HostCheck, NamesThatOnlyLookLikeItAreRefused) {
  for (const char* host : {"",
                           ":80",
                           "127.evil.com",
                           "127.evil.com:6443",
                           "127.0.0.1.evil.com",
                           "127.0.0.1.nip.io:6443",
                           "127.0.0.1@evil.com",
                           "127.0.0.1:80@evil.com",
                           "127.0.0.1:6443.evil.com",
                           "127.0.0.1:",
                           "127.0.0.1 ",
                           " 127.0.0.1",
                           "127.0.0.1.",
                           "127.0.0.1,evil.com",
                           "127.0.0.256",
                           "127.1",
                           "127",
                           "2130706433",
                           "0x7f.0.0.1",
                           "0177.0.0.1",
                           "0.0.0.0",
                           "10.0.0.1",
                           "128.0.0.1",
                           "localhost.",
                           "localhost.evil.com",
                           "evil.localhost",
                           "localhost:80:80",
                           "localhost:8x",
                           "localhos",
                           "localhostt",
                           "l\x4f\x43\x01lhost",
                           "[::1].evil.com",
                           "[::1]evil.com:80",
                           "[::1]:",
                           "[::1",
                           "::1",
                           "[::]",
                           "[::2]",
                           "[::ffff:127.0.0.1]",
                           "[::1%lo]",
                           "[127.0.0.1]",
                           "[]",
                           "[",
                           "]"}) {
    EXPECT_FALSE(is_loopback_host(host)) << host;
  }
  EXPECT_FALSE(is_loopback_host(std::string("127.0.0.1\0.evil.com", 19)));
  EXPECT_FALSE(is_loopback_host(std::string("[::1\0.evil.com]", 15)));
}

}  // namespace
}  // namespace penstock::net::host_check_test
