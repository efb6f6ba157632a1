set(PENSTOCK_OPTIMIZATION size)
if(PENSTOCK_SANITIZE)
  # Optimizing the instrumented CLI takes longer than all its tests.
  set(PENSTOCK_OPTIMIZATION none)
endif()

add_subdirectory(backup)
add_subdirectory(consumer)
add_subdirectory(decode)
add_subdirectory(import)
add_subdirectory(registry)
add_subdirectory(view)

# Each file in commands/ defines `const Command NAME_command`; the table is made from the file names.
file(GLOB command_files CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/commands/*.cc")
set(declarations "")
set(pointers "")
foreach(file ${command_files})
  get_filename_component(name "${file}" NAME_WE)
  string(APPEND declarations "extern const Command ${name}_command;\n")
  string(APPEND pointers "    &${name}_command,\n")
  file(STRINGS "${file}" tool REGEX "\\.tool_name = \"kafka-")
  string(REGEX MATCH "kafka-[a-z-]+" tool "${tool}")
  list(APPEND tools ${tool})
endforeach()
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/generated/cli/command_list.h" CONTENT
"// Generated from the file names in cli/commands.
#pragma once

#include \"cli/framework/command.h\"

namespace penstock::cli {

${declarations}
inline constexpr const Command* kCommands[] = {
${pointers}};

}  // namespace penstock::cli
" @ONLY)

# The other folders are parts of this module, but for those that are modules of their own. One that needs more than
# its .cc files adds it to cli_sources or cli_libs in its sources.cmake.
set(cli_folders "")
set(cli_sources "")
set(cli_libs "")
set(cli_modules cli/backup cli/consumer cli/decode cli/import cli/registry cli/view)
file(GLOB entries LIST_DIRECTORIES true CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*")
foreach(folder ${entries})
  if(IS_DIRECTORY "${folder}" AND NOT EXISTS "${folder}/CMakeLists.txt")
    cmake_path(GET folder FILENAME name)
    list(APPEND cli_folders ${name})
    include("${folder}/sources.cmake" OPTIONAL)
  endif()
endforeach()

# These run for each record. The quickstart's build has them in the shared unit cli_records.
if(PENSTOCK_OPTIMIZE_ALL AND CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT PENSTOCK_SANITIZE)
  file(GLOB per_record records/line_reader.cc records/record_input.cc records/record_json.cc
       producer/accumulator.cc producer/batching_producer.cc producer/record_chunk.cc producer/record_feeder.cc records/fetch_resumer.cc
       commands/consume.cc records/console_formatter.cc records/consumer_positions.cc records/record_printer.cc records/topic_consumer.cc)
  set_source_files_properties(${per_record} PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
endif()

penstock_module(cli FOLDERS ${cli_folders} SOURCES ${cli_sources}
                DEPS ${cli_modules} operator/resources operator/kube operator/kube/object kafka/client kafka/config kafka/login kafka/sasl kafka/tls
                     kafka base/aio base operator/doctor/rules operator/doctor/collect operator/kube/document
                     operator/admin operator/rebalance operator/rebalance/planner kafka/account kafka/backup kafka/groups kafka/mirror
                     base/objects operator/api
                LIBS nlohmann_json::nlohmann_json PkgConfig::RDKAFKA PkgConfig::RE2 fmt::fmt yaml-cpp ${cli_libs})
penstock_join(penstock_cli APART commands console)
penstock_precompile(cli <base/config.h> <cli/framework/options.h> <cli/framework/output.h> <kafka/client/admin_client.h>
                    <cmake/json_templates.h>)
penstock_unit_tests(cli DEPS operator/resources)
penstock_program(penstock cli)

# The names of Kafka's tools, beside the binary. scripts/image takes them from there.
foreach(tool ${tools})
  foreach(suffix "" ".sh")
    list(APPEND tool_links COMMAND ${CMAKE_COMMAND} -E create_symlink penstock ${tool}${suffix})
  endforeach()
endforeach()
# As a plugin of kubectl, and what that asks to complete a line.
foreach(name kubectl-penstock kubectl_complete-penstock)
  list(APPEND tool_links COMMAND ${CMAKE_COMMAND} -E create_symlink penstock ${name})
endforeach()
add_custom_command(TARGET penstock POST_BUILD ${tool_links}
                   WORKING_DIRECTORY "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}" VERBATIM)
