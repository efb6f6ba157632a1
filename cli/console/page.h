// The files of cli/console/page, as the build has put them into the program.
//
// Threads: constants.
#pragma once

#include <span>
#include <string_view>

namespace penstock::console {

struct PageFile {
  std::string_view path;  // "/vendor/uPlot.min.css"
  std::string_view text;
};

std::span<const PageFile> page_files();

}  // namespace penstock::console
