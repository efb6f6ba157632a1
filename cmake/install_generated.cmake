# Runs during `cmake --install`, and installs what depends on the built programs or on the final prefix.

function(install_text path text)
  set(path "${CMAKE_INSTALL_PREFIX}/${path}")
  message(STATUS "Installing: $ENV{DESTDIR}${path}")
  file(WRITE "$ENV{DESTDIR}${path}" "${text}")
  file(CHMOD "$ENV{DESTDIR}${path}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  set(CMAKE_INSTALL_MANIFEST_FILES ${CMAKE_INSTALL_MANIFEST_FILES} "${path}" PARENT_SCOPE)
endfunction()

macro(install_completion shell path)
  execute_process(COMMAND ${penstock_emulator} "${penstock_bin}/penstock" completion ${shell}
                  OUTPUT_VARIABLE script COMMAND_ERROR_IS_FATAL ANY)
  install_text("${path}" "${script}")
endmacro()

# These are the symbolic links to `penstock` that cli/CMakeLists.txt creates.
file(GLOB tool_links "${penstock_bin}/kafka-*" "${penstock_bin}/kubectl*-penstock")
file(INSTALL ${tool_links} DESTINATION "${CMAKE_INSTALL_PREFIX}/bin")

install_completion(bash share/bash-completion/completions/penstock)
install_completion(zsh share/zsh/site-functions/_penstock)
install_completion(fish share/fish/vendor_completions.d/penstock.fish)
# bash and fish load a completion by the name of the command.
file(GLOB tools RELATIVE "${penstock_bin}" "${penstock_bin}/kafka-*")
foreach(tool ${tools})
  foreach(pattern share/bash-completion/completions/NAME share/fish/vendor_completions.d/NAME.fish)
    string(REPLACE NAME ${tool} link ${pattern})
    string(REGEX REPLACE ".*/NAME" penstock target ${pattern})
    file(CREATE_LINK ${target} "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${link}" SYMBOLIC)
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_PREFIX}/${link}")
  endforeach()
endforeach()

get_filename_component(PENSTOCK_BINDIR "${CMAKE_INSTALL_PREFIX}/bin" ABSOLUTE)
file(READ "${CMAKE_CURRENT_LIST_DIR}/../packaging/systemd/penstock-broker.service.in" unit)
string(CONFIGURE "${unit}" unit @ONLY)
install_text(lib/systemd/system/penstock-broker.service "${unit}")
