# The translation units of the quickstart's build, which span modules. See docs/adr/0019-build-time.md.
if(PENSTOCK_JOIN AND NOT PENSTOCK_OPTIMIZE_ALL)
  set(PENSTOCK_SHARES_UNITS ON)
endif()

#   penstock_shared_unit(NAME LEVEL [NO_EXCEPTIONS] PATTERN...)
#
# A source file belongs to the first unit with a regular expression that matches the start of its path. A file that matches
# none stays in its module. scripts/lint checks the units whose names start with the same word together.
function(penstock_shared_unit name level)
  if(NOT PENSTOCK_SHARES_UNITS)
    return()
  endif()
  set(target shared_${name})
  add_library(${target} STATIC)
  penstock_join(${target})
  penstock_optimize(${target} ${level} ${ARGN})
  target_link_options(${target} INTERFACE "LINKER:--exclude-libs,lib${target}.a")
  # mold keeps the first copy of a template on its command line, where options precede all objects and libraries.
  if(NOT level STREQUAL "none")
    target_link_options(${target} INTERFACE $<TARGET_FILE:${target}>)
  endif()
  list(REMOVE_ITEM ARGN NO_EXCEPTIONS)
  list(JOIN ARGN "|" pattern)
  set_property(TARGET ${target} PROPERTY PENSTOCK_PATTERN "^(${pattern})")
  set_property(GLOBAL APPEND PROPERTY PENSTOCK_SHARED_UNITS ${target})
endfunction()

# Moves files from the list `from` to their shared units, and sets `out` to those units.
function(penstock_move_to_shared_units out from)
  get_property(units GLOBAL PROPERTY PENSTOCK_SHARED_UNITS)
  set(${out} "")
  foreach(source ${${from}})
    string(REPLACE "${CMAKE_BINARY_DIR}/" "" path "${source}")
    if(path STREQUAL source)
      file(RELATIVE_PATH path "${CMAKE_SOURCE_DIR}" "${source}")
    endif()
    get_source_file_property(has_own_options "${source}" COMPILE_OPTIONS)
    foreach(unit ${units})
      get_target_property(pattern ${unit} PENSTOCK_PATTERN)
      if(path MATCHES "${pattern}" AND NOT has_own_options)
        target_sources(${unit} PRIVATE "${source}")
        list(REMOVE_ITEM ${from} "${source}")
        list(APPEND ${out} ${unit})
        break()
      endif()
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES ${out})
  return(PROPAGATE ${out} ${from})
endfunction()

# The data path.
penstock_shared_unit(kafka_core speed "(base|base/aio|kafka)/[^/]+$" "kafka/client/(connection|link|secure_transport)")
penstock_shared_unit(broker_storage speed "broker/(storage|net)/[^/]+$")
penstock_shared_unit(broker_replication speed NO_EXCEPTIONS broker/replication/ broker/server/dispatch/
                     "broker/traffic/(client_zones|tally)"
                     "broker/handlers/(handler\\.|records/(fetch|partition_lookup|produce|replica_waits))")
penstock_shared_unit(cli_records speed "cli/records/(console_(formatter|sink)|line_reader|record_(decoder|encoder|input|json|printer))"
                     "cli/producer/(accumulator|batching_producer|record_chunk|record_feeder)"
                     "cli/records/(consumer_positions|fetch_resumer|topic_consumer)" cli/commands/consume.cc cli/consumer/batch_reader
                     "cli/decode/(avro_(encoder|scalars)|exact_number|field_encoder|json_(document|reader|scalars|writer)|logical_values)"
                     "cli/framework/(interrupt|output)")

# The simulation and the operator's tests spend their time in these, so optimizing them saves more than it costs.
penstock_shared_unit(kafka_messages size NO_EXCEPTIONS generated/kafka/messages/ "kafka/(client|groups)/")
penstock_shared_unit(kafka_libraries size base/ kafka/)
penstock_shared_unit(broker_metadata size "broker/(controller|health|metadata|node|raft|security|storage)/")
penstock_shared_unit(operator_resources size "(generated/)?operator/(api|doctor|kube|local|pki|resources)/")
penstock_shared_unit(operator_reconcilers size operator/)
if(PENSTOCK_TESTS)
  penstock_shared_unit(tests_sim size tests/sim/)
endif()

penstock_shared_unit(broker_handlers none NO_EXCEPTIONS "broker/(coordinator|handlers|metrics|peers|share|traffic)/")
penstock_shared_unit(broker_server none broker/)
penstock_shared_unit(cli_commands none "cli/(commands|console|import|backup)/")
penstock_shared_unit(cli none cli/)

#   penstock_share_tests(NAME PATTERN)
#
# The program unit_NAME holds the unit tests of each module whose whole path matches PATTERN and no earlier pattern.
macro(penstock_share_tests name pattern)
  list(APPEND PENSTOCK_SHARED_TEST_PROGRAMS ${name})
  set(PENSTOCK_MODULES_OF_${name} "${pattern}")
endmacro()

penstock_share_tests(kafka_core "base|base/aio|kafka")
penstock_share_tests(kafka_others "(base|kafka)/.*")
penstock_share_tests(broker_core "broker/(controller|health|metadata|node|raft|replication|storage)")
penstock_share_tests(broker_groups "broker/coordinator/group.*")
# Its fixture has the same name as that of the group coordinator.
penstock_share_tests(broker_transactions "broker/coordinator/transaction")
penstock_share_tests(broker_others "broker/.*")
penstock_share_tests(operator_core "operator/(cluster|controller|rebalance.*|resources|topic|user)")
penstock_share_tests(operator_others "operator/.*")
penstock_share_tests(cli "cli.*")

# Sets `out` to the program that has the unit tests of the module `path`, or to "" if the module has its own.
function(penstock_shared_test_program out path)
  set(${out} "")
  foreach(name ${PENSTOCK_SHARED_TEST_PROGRAMS})
    if(PENSTOCK_SHARES_UNITS AND path MATCHES "^(${PENSTOCK_MODULES_OF_${name}})$")
      set(${out} unit_${name})
      break()
    endif()
  endforeach()
  return(PROPAGATE ${out})
endfunction()
