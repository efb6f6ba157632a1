add_executable(penstock-test-log log_tool.cc)
penstock_optimize(penstock-test-log test)
target_link_libraries(penstock-test-log PRIVATE penstock_broker_storage_cleaner)
penstock_python_tests(storage)
