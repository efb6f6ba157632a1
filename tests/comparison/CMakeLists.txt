# docs/internals/faults.md describes the comparison with Apache Kafka.
set(tests ${CMAKE_CURRENT_SOURCE_DIR}/comparison_test.py)
penstock_test(comparison.verdict LABEL unit COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/verdict_test.py)
penstock_test(comparison.one_schedule LABEL integration COMMAND ${tests} OneSchedule)
penstock_test(comparison.cases LABEL integration COMMAND ${tests} Cases)
# These build the same Go program.
set_tests_properties(comparison.one_schedule comparison.cases PROPERTIES RESOURCE_LOCK comparison)
if(PENSTOCK_TEST_ALL)
  penstock_test(comparison.thirty_schedules LABEL integration COMMAND ${tests} ThirtySchedules)
  penstock_test_takes_all_cores(comparison.thirty_schedules)
endif()
