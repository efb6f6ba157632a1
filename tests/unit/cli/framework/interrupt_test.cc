#include "cli/framework/interrupt.h"

#include <csignal>

#include <gtest/gtest.h>

namespace penstock::cli::interrupt_test {
namespace {

TEST(Interrupt, TheSameSignalToldTwiceIsOne) {
  catch_interrupts();
  EXPECT_FALSE(is_interrupted());
  std::raise(SIGTERM);
  std::raise(SIGTERM);
  EXPECT_TRUE(is_interrupted());
}

}  // namespace
}  // namespace penstock::cli::interrupt_test
