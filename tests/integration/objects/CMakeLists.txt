add_executable(penstock-test-objects store_tool.cc)
penstock_optimize(penstock-test-objects test)
target_link_libraries(penstock-test-objects PRIVATE penstock_kafka_objects GTest::gtest)
penstock_python_tests(objects)
