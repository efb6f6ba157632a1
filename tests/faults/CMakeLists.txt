# The fault runner itself is kept working; docs/internals/faults.md says how the long runs are made.
set(run ${CMAKE_CURRENT_SOURCE_DIR}/run.py)
set(faults F1 F18)
if(NOT PENSTOCK_SANITIZE)
  list(APPEND faults F16 F34 F35)  # A sanitizer's runtime wants to be loaded before everything else, as the shim does.
endif()
set(episodes 1)
if(PENSTOCK_TEST_ALL)
  set(episodes 2)
endif()
penstock_test(faults.transactions LABEL integration
              COMMAND ${run} --fault F31 --episodes ${episodes} --writers java --copiers java,python --untimed)
foreach(fault ${faults})
  penstock_test(faults.${fault} LABEL integration COMMAND ${run} --fault ${fault} --episodes ${episodes} --writers java)
endforeach()
foreach(group Disks Freezes Cuts Throttles)
  penstock_test(faults.outages.${group} LABEL integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/outages_test.py ${group})
endforeach()
