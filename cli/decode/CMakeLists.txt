# Only decoding and encoding are optimized for speed. A schema is compiled once.
if(NOT PENSTOCK_SANITIZE)
  set(PENSTOCK_OPTIMIZATION speed)
endif()
penstock_module(cli/decode DEPS base SMALL "avro_types|proto_builtins|proto_files|schema|java_numbers|json_references|json_rules|json_formats|mismatch"
                LIBS ${AVRO_ARCHIVE} ${JANSSON_ARCHIVE} ${PROTOBUF_ARCHIVE} nlohmann_json::nlohmann_json PkgConfig::RE2 fmt::fmt)
# The program must not export the archives' symbols, or the linker keeps all their code.
# Each has its own option, because mold 1.10 runs out of memory on a list.
foreach(archive libavro.a libjansson.a libprotobuf.a)
  target_link_options(penstock_cli_decode INTERFACE "LINKER:--exclude-libs,${archive}")
endforeach()
penstock_unit_tests(cli/decode)
