# The short set, on a Kubernetes that runs only for this test.
penstock_test(e2e.short LABEL e2e TIMEOUT 900 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --own --short)
penstock_test_takes_all_cores(e2e.short)

# This needs no Kubernetes. It fails as soon as a runbook gets a command that runbooks_test.py does not know.
penstock_test(checks.runbook_commands LABEL checks COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/runbooks_test.py CoverageTest)
