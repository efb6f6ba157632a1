# A few of the planted troubles; run.py without arguments plants them all (docs/doctor.md).
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME troubles.quick COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py --quick)
set_tests_properties(troubles.quick PROPERTIES LABELS integration TIMEOUT 300
  ENVIRONMENT "PENSTOCK_BIN=${CMAKE_BINARY_DIR}/bin;PENSTOCK_KAFKA_LIBS=${PENSTOCK_KAFKA_LIBS}")
