# The rows of kafka_configs.tsv as initialisers, for kafka_configs.cc.
set(configs "${CMAKE_CURRENT_SOURCE_DIR}/kafka_configs.tsv")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${configs}")
file(READ "${configs}" rows)
string(REGEX REPLACE "#[^\n]*\n" "" rows "${rows}")
string(REPLACE "\t" "\", \"" rows "${rows}")
string(REGEX REPLACE "([^\n]+)\n" "{\"\\1\"},\n" rows "${rows}")
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/generated/broker/metadata/kafka_configs.inc" CONTENT "${rows}" @ONLY)

penstock_module(broker/metadata NO_EXCEPTIONS DEPS broker/raft broker/security kafka/sasl kafka base base/aio)
penstock_precompile(broker/metadata <base/config.h> <base/log.h> <broker/metadata/image.h>)
penstock_unit_tests(broker/metadata DEPS tests/support)
