# What compares us with Apache Kafka itself. Needs a JDK and the jars of tests/support/kafka/pom.xml, which
# scripts/test copies; PENSTOCK_KAFKA_LIBS says where they are.
set(kafka_libs "${CMAKE_SOURCE_DIR}/build/kafka-libs")
if(DEFINED ENV{PENSTOCK_KAFKA_LIBS})
  set(kafka_libs "$ENV{PENSTOCK_KAFKA_LIBS}")
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(PENSTOCK_KAFKA_LIBS "${kafka_libs}" CACHE PATH "Folder with the jars of Apache Kafka")
penstock_submodules(authorizer codec configs records)
