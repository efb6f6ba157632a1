add_executable(penstock-test-objects store_tool.cc)
target_compile_options(penstock-test-objects PRIVATE -O0)
target_link_libraries(penstock-test-objects PRIVATE penstock_kafka_objects GTest::gtest)
penstock_python_tests(objects)
