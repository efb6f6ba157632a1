# Registers tests with ctest and schedules them.
#
# scripts/test gives ctest eight slots per core, and seven more. A test takes eight slots, or four if it is listed below as one
# that mostly waits. The last three slots fit only background tests, which take one each and use the CPU time that the others
# leave idle. Tests with a higher cost start first, so that no long test is left to run alone at the end.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(kafka_libs "${CMAKE_SOURCE_DIR}/build/kafka-libs")
if(DEFINED ENV{PENSTOCK_KAFKA_LIBS})
  set(kafka_libs "$ENV{PENSTOCK_KAFKA_LIBS}")
endif()
set(PENSTOCK_KAFKA_LIBS "${kafka_libs}" CACHE PATH "Folder with the jars of Apache Kafka")

# `scripts/test` without arguments runs these, which have the label `core`. They need no JDK, Go, Kubernetes or Python package.
set(PENSTOCK_CORE_TESTS
    "^unit\\.(base|base/aio|kafka)$" "^unit\\.broker/(controller|health|metadata|node|raft|replication|storage)$"
    "^unit\\.operator/(controller|rebalance.*|resources|topic)$" "^sim\\.(deaths|isr|quorum|replication|single)$"
    "^integration\\.quickstart\\.main_job_test$" "^integration\\.releases\\.broker_data_test$")
add_custom_target(core_tests)
add_dependencies(core_tests penstock penstock-broker penstock-local penstock-operator)

# A test that uses the default ports runs in its own network namespace. Where that is forbidden, such tests run one after another.
if(PENSTOCK_TESTS)
  execute_process(COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tests/support/isolation.py
                  RESULT_VARIABLE PENSTOCK_LACKS_NETWORK_NAMESPACES)
endif()
# penstock_python_tests() adds each file that uses LocalClusterTest or use_default_ports(). They all mostly wait.
set(PENSTOCK_TESTS_ON_9092 "^integration\\.quickstart\\." "^histories\\.replay$" "^troubles\\.")
# These mostly wait for timers, and assert nothing about throughput or latency.
set(PENSTOCK_TESTS_THAT_WAIT
    "^integration\\.(console|kube|metrics|releases)\\."
    "^integration\\.quorum\\.(admin_port|snapshots|static)_test$" "^integration\\.broker\\.(lost_metadata|stop)_test$"
    "^integration\\.client\\.(groups|lag|tools_in_trouble|verbs|where)_test$" "^integration\\.replication\\.(min_isr|zone_reads)_test$"
    "^integration\\.(backup|mirror)\\." "^integration\\.broker\\.(compaction|config_safety|file_sweep)_test$"
    "^integration\\.(environment|local|tiered)\\." "^troubles\\." "^faults\\.outages\\."
    "^integration\\.(broker\\.full_disk|format\\.check|objects\\.seaweedfs|quorum\\.(quorum|stop)|replication\\.(filling_topic|full_disks))_test$"
    "^integration\\.client\\.(admin_|degraded_)?tools_test$")
# These only compute, so they pass at any speed. They run at a low priority, in three queues: the linters, and two for the rest.
set(PENSTOCK_TESTS_IN_BACKGROUND
    "^checks\\.(format|lint)$" "^sim\\." "^histories\\.model" "^unit\\.operator/(cluster|topic|user)$" "^unit\\.broker/raft$")
set(PENSTOCK_TESTS_THAT_ARE_LONG
    "^integration\\.(apps|format|mixed|quickstart|quorum|transactions)\\." "^integration\\.client\\..*tools_test$"
    "^integration\\.docs\\.commands_test$" "^faults\\." "^troubles\\.")

# For source_dir() of tests/support/source_dir.h. A path that is compiled in would keep ccache from hitting in other checkouts.
file(WRITE "${CMAKE_BINARY_DIR}/tests/source-dir.txt" "${CMAKE_SOURCE_DIR}")

function(penstock_test_is_listed out name list)
  set(${out} FALSE PARENT_SCOPE)
  # CMake allows only nine groups in a regular expression, so the patterns cannot be joined.
  foreach(pattern ${${list}})
    if(name MATCHES "${pattern}")
      set(${out} TRUE PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

function(penstock_test_in_background name)
  get_property(queue GLOBAL PROPERTY PENSTOCK_LAST_BACKGROUND_QUEUE)
  if(name STREQUAL "checks.lint")
    set(queue lint)
  else()
    string(COMPARE NOTEQUAL "${queue}" 1 queue)
    set_property(GLOBAL PROPERTY PENSTOCK_LAST_BACKGROUND_QUEUE ${queue})
  endif()
  set_tests_properties(${name} PROPERTIES PROCESSORS 1 COST 4000 RESOURCE_LOCK background-${queue})
endfunction()

# Lets only background tests run at the same time as this one.
function(penstock_test_takes_all_cores name)
  execute_process(COMMAND nproc OUTPUT_VARIABLE cores OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  math(EXPR slots "8 * ${cores} + 4")
  # It starts first, while there are background tests to use the CPU time that it leaves idle.
  set_tests_properties(${name} PROPERTIES PROCESSORS ${slots} COST 5000)
endfunction()

#   penstock_test(NAME LABEL label [TIMEOUT seconds] COMMAND program-or-script.py args...)
#
# The command runs under tests/support/run_test.py, which reports its skips.
function(penstock_test name)
  cmake_parse_arguments(arg "" "LABEL;TIMEOUT" "COMMAND" ${ARGN})
  list(POP_FRONT arg_COMMAND program)
  set(environment "PENSTOCK_BIN=${CMAKE_BINARY_DIR}/bin" "PENSTOCK_KAFKA_LIBS=${PENSTOCK_KAFKA_LIBS}")
  if(PENSTOCK_SANITIZE STREQUAL "thread")
    list(APPEND environment "TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/support/tsan.supp")
  endif()
  penstock_test_is_listed(is_core ${name} PENSTOCK_CORE_TESTS)
  if(is_core)
    list(APPEND arg_LABEL core)
  endif()
  if(TARGET ${program})
    if(is_core)
      add_dependencies(core_tests ${program})
    endif()
    set(program $<TARGET_FILE:${program}>)
  elseif(PENSTOCK_SANITIZE)
    # ASan keeps freed memory in quarantine, and some tests check how much memory a program uses.
    list(APPEND environment "PENSTOCK_SANITIZE=${PENSTOCK_SANITIZE}" "ASAN_OPTIONS=quarantine_size_mb=16"
         "LSAN_OPTIONS=print_suppressions=0:suppressions=${CMAKE_SOURCE_DIR}/tests/support/lsan.supp")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 600)
  endif()
  penstock_test_is_listed(in_background ${name} PENSTOCK_TESTS_IN_BACKGROUND)
  set(launcher "")
  if(in_background AND NOT PENSTOCK_SANITIZE)
    set(launcher sh -c [[exec nice -n "${PENSTOCK_TEST_NICE:-15}" "$@"]] nice)
    # On a busy machine, such a test may not get much CPU time until the other tests have finished.
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} + 5400")
  elseif(in_background)
    # With ASan, the cluster reconciler's tests take about half an hour of CPU time.
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 3")
  endif()
  if(PENSTOCK_TEST_ALL OR PENSTOCK_SANITIZE)
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 6")
  endif()
  add_test(NAME ${name}
    COMMAND ${launcher} ${Python3_EXECUTABLE} -B ${CMAKE_SOURCE_DIR}/tests/support/run_test.py ${program} ${arg_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS "${arg_LABEL}" TIMEOUT ${arg_TIMEOUT} ENVIRONMENT "${environment}"
                       SKIP_RETURN_CODE 77 PROCESSORS 8)

  penstock_test_is_listed(waits ${name} PENSTOCK_TESTS_THAT_WAIT)
  penstock_test_is_listed(is_long ${name} PENSTOCK_TESTS_THAT_ARE_LONG)
  penstock_test_is_listed(uses_9092 ${name} PENSTOCK_TESTS_ON_9092)
  if((waits OR uses_9092) AND NOT PENSTOCK_SANITIZE)
    set_tests_properties(${name} PROPERTIES PROCESSORS 4)
  endif()
  if(launcher)
    penstock_test_in_background(${name})
  elseif(uses_9092 AND PENSTOCK_LACKS_NETWORK_NAMESPACES)
    set_tests_properties(${name} PROPERTIES COST 3000 RESOURCE_LOCK localhost-9092)
  elseif(is_long)
    set_tests_properties(${name} PROPERTIES COST 1000)
  endif()
endfunction()

# Registers each *_test.py file of tests/integration/<name>.
function(penstock_python_tests name)
  cmake_parse_arguments(arg "" "TIMEOUT" "" ${ARGN})
  file(GLOB files CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/tests/integration/${name}/*_test.py")
  foreach(file ${files})
    get_filename_component(stem "${file}" NAME_WE)
    file(STRINGS "${file}" uses_local_cluster REGEX "LocalClusterTest|use_default_ports")
    if(uses_local_cluster)
      list(APPEND PENSTOCK_TESTS_ON_9092 "^integration\\.${name}\\.${stem}$")
    endif()
    penstock_test(integration.${name}.${stem} LABEL integration TIMEOUT ${arg_TIMEOUT} COMMAND ${file})
  endforeach()
endfunction()
