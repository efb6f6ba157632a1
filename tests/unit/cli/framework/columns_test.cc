#include "cli/framework/columns.h"

#include <gtest/gtest.h>

namespace penstock::cli {
namespace {

TEST(Columns, OneLongNameDoesNotWidenEveryLine) {
  const std::string name(32'000, 'x');
  Columns table({"NAME", "LAG"});
  table.add({"billing", "1"});
  table.add({name, "2"});
  EXPECT_TRUE(table.text() == "NAME     LAG\nbilling  1\n" + name + "  2\n") << table.text().size();
}

}  // namespace
}  // namespace penstock::cli
