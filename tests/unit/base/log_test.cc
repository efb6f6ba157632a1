#include <gtest/gtest.h>

#include "base/log_control.h"

namespace penstock::base {
namespace {

TEST(Log, WhatAClientChoseBeginsNoLine) {
  ::testing::internal::CaptureStderr();
  write_log_always(LogLevel::kError, "test", "to é\n2026 error\r\x1b[2J\xc2\x9b, 9 %");
  const std::string line = ::testing::internal::GetCapturedStderr();
  EXPECT_TRUE(line.ends_with(" test: to é%0A2026 error%0D%1B[2J%C2%9B, 9 %\n")) << line;
}

}  // namespace
}  // namespace penstock::base
