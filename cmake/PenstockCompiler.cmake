# Compiler, warnings, sanitizers, ccache and the linker.
# GCC miscompiles the coroutines. See docs/adr/0003-dependencies.md.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "Penstock is built with clang 19 or later (found ${CMAKE_CXX_COMPILER_ID} "
                      "${CMAKE_CXX_COMPILER_VERSION}). Unset CXX or set it to such a clang. If you run cmake yourself, add --fresh.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)

# Does not look for an optional program again, because finding it later would build everything again.
function(penstock_find_once variable name)
  find_program(${variable} ${name})
  if(NOT ${variable})
    set(${variable} OFF CACHE FILEPATH "The path of ${name}, or OFF" FORCE)
  endif()
endfunction()

# The compiler takes a sixth less time with the broker's allocator and large pages.
set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env)
find_library(JEMALLOC_FOR_COMPILER libjemalloc.so.2)
if(JEMALLOC_FOR_COMPILER AND NOT CMAKE_CROSSCOMPILING)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER LD_PRELOAD=${JEMALLOC_FOR_COMPILER}
       MALLOC_CONF=thp:always,metadata_thp:always)
endif()
set(PENSTOCK_LAUNCHER_WITHOUT_CACHE ${CMAKE_CXX_COMPILER_LAUNCHER})
penstock_find_once(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # The sloppiness lets ccache serve objects that use a precompiled header. Depend mode saves a preprocessor run on a miss.
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
       CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
       CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE_PROGRAM})
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual
                    -Wno-unused-parameter -Wno-missing-field-initializers
                    -fno-omit-frame-pointer -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
# A later compiler has new warnings, which must not stop a user's build.
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 20)
  add_compile_options(-Werror)
endif()
# So that the linker can leave out what a program does not call.
add_compile_options(-ffunction-sections -fdata-sections)
# Some libraries add this flag, and a precompiled header must match every target that uses it.
add_compile_options(-pthread)
add_compile_definitions(BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_DISABLE_BOOST_COROUTINE)

# Plain char is unsigned on arm64 by default. Parsers must behave the same on every architecture.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-fsigned-char)
endif()

set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
# Line tables cost build time, and packages strip them. To get them with the same machine code, add -DCMAKE_CXX_FLAGS=-g1.
set(CMAKE_CXX_FLAGS_RELEASE "-O2")

if(PENSTOCK_SANITIZE)
  add_compile_options(-fsanitize=${PENSTOCK_SANITIZE} -fno-sanitize-recover=all -O1)
  add_link_options(-fsanitize=${PENSTOCK_SANITIZE})
endif()
if(PENSTOCK_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(PENSTOCK_SANITIZE MATCHES "address")
  # AddressSanitizer misses an index that is beyond a span or a container, but within its allocation.
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()

penstock_find_once(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
endif()
