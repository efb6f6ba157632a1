# The files of page/ become texts in the program (page.h).
file(GLOB_RECURSE page_files CONFIGURE_DEPENDS "${CMAKE_CURRENT_LIST_DIR}/page/*")
set(page_source "${CMAKE_BINARY_DIR}/generated/cli/console/page.cc")
add_custom_command(OUTPUT "${page_source}"
  COMMAND ${CMAKE_COMMAND} -DPAGE=${CMAKE_CURRENT_LIST_DIR}/page -DOUTPUT=${page_source}
          -P ${CMAKE_CURRENT_LIST_DIR}/embed_page.cmake
  DEPENDS ${page_files} ${CMAKE_CURRENT_LIST_DIR}/embed_page.cmake VERBATIM)
set_source_files_properties("${page_source}" PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings SKIP_PRECOMPILE_HEADERS ON)
list(APPEND cli_sources "${page_source}")
list(APPEND cli_modules base/net kafka/tls/serving)
