# A few of the planted troubles; run.py without arguments plants them all (docs/troubleshooting/doctor.md).
penstock_test(troubles.quick LABEL integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.py --quick)
