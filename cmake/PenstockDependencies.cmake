# Every third-party library, found once. ADR 0003 says why each is here.
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
# CMake 3.30 and later warn about their FindBoost module, which earlier versions use.
if(POLICY CMP0167)
  cmake_policy(SET CMP0167 OLD)
endif()
find_package(Boost 1.74 REQUIRED COMPONENTS system)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(cpprestsdk REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
# Only its header is used.
pkg_check_modules(XXHASH REQUIRED libxxhash)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
find_library(SNAPPY_LIBRARY snappy REQUIRED)
# As shared libraries these are twelve, and loading them is a sixth of the time that a command takes to start.
pkg_check_modules(ABSEIL REQUIRED absl_strings absl_symbolize absl_time)
list(TRANSFORM ABSEIL_LIBRARIES REPLACE "^(absl_.+)$" "-l:lib\\1.a")
# Only cli/decode uses these. They are linked statically, so that no command has to load them, and unused code is dropped.
find_library(AVRO_ARCHIVE libavro.a REQUIRED)
find_library(JANSSON_ARCHIVE libjansson.a REQUIRED)
find_library(PROTOBUF_ARCHIVE libprotobuf.a REQUIRED)
# libprotobuf has the parser of .proto files, but Debian ships its header in libprotoc-dev.
find_path(PROTOBUF_PARSER_INCLUDE_DIR google/protobuf/compiler/parser.h REQUIRED)
# Only cli/decode/json_reader.cc includes this header-only library.
find_path(RAPIDJSON_INCLUDE_DIR rapidjson/reader.h REQUIRED)
if(PENSTOCK_TESTS)
  find_package(GTest REQUIRED)
endif()
