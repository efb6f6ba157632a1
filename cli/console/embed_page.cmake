# Writes to OUTPUT the definition of page_files(), from the files under PAGE.
file(GLOB_RECURSE names RELATIVE "${PAGE}" "${PAGE}/*.html" "${PAGE}/*.css" "${PAGE}/*.js" "${PAGE}/*.svg" "${PAGE}/*.LICENSE")
set(rows "")
foreach(name ${names})
  file(READ "${PAGE}/${name}" text)
  string(APPEND rows "{\"/${name}\", R\"page(${text})page\"sv},\n")
endforeach()
file(WRITE "${OUTPUT}" "// Generated from cli/console/page.
#include \"cli/console/page.h\"
using namespace std::literals;
std::span<const penstock::console::PageFile> penstock::console::page_files() {
static constexpr PageFile kFiles[] = {
${rows}};
return kFiles;
}
")
