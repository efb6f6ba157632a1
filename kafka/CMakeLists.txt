# Messages are generated from kafka/schema at build time: headers to <build>/generated/kafka/messages, and
# descriptor tables in a few .cc files, so that two cores compile them soon.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

set(schema_dir "${CMAKE_CURRENT_SOURCE_DIR}/schema")
set(generated_dir "${CMAKE_BINARY_DIR}/generated/kafka/messages")
file(GLOB_RECURSE schemas CONFIGURE_DEPENDS "${schema_dir}/*.msg" "${schema_dir}/*.tsv")
file(GLOB generator CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/generator/*.py")

set(generated_headers "${generated_dir}/api_key_enum.inc" "${generated_dir}/api_table.inc"
                      "${generated_dir}/error_codes.inc")
foreach(schema ${schemas})
  if(schema MATCHES "\\.msg$")
    get_filename_component(name ${schema} NAME_WE)
    list(APPEND generated_headers "${generated_dir}/${name}.h")
  endif()
endforeach()
set(generated_sources "${generated_dir}/registry.cc")
foreach(number 00 01 02 03 04 05 06 07 08 09 10 11)
  list(APPEND generated_sources "${generated_dir}/tables_${number}.cc")
endforeach()

add_custom_command(
  OUTPUT ${generated_headers} ${generated_sources}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/generator/generate.py
          --schema ${schema_dir} --out ${CMAKE_BINARY_DIR}/generated
  DEPENDS ${schemas} ${generator}
  COMMENT "Generating Kafka messages"
  VERBATIM)
add_custom_target(penstock_kafka_messages DEPENDS ${generated_headers} ${generated_sources})

penstock_module(kafka NO_EXCEPTIONS DEPS base SOURCES ${generated_sources} ${generated_headers} SMALL "messages/"
                LIBS fmt::fmt PkgConfig::LZ4 PkgConfig::ZSTD ${SNAPPY_LIBRARY} ZLIB::ZLIB)
add_dependencies(penstock_kafka penstock_kafka_messages)
if(TARGET penstock_kafka_small)
  add_dependencies(penstock_kafka_small penstock_kafka_messages)
endif()
penstock_unit_tests(kafka)
if(PENSTOCK_TESTS)
  penstock_test(unit.kafka_generator LABEL unit TIMEOUT 60 COMMAND ${CMAKE_SOURCE_DIR}/tests/unit/kafka/generator_test.py)
endif()
penstock_submodules(config tls sasl client login groups objects account backup mirror)
