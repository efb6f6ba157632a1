penstock_submodules(support unit/operator/world histories conformance integration sim faults comparison troubles fuzz e2e bench)

# penstock_unit_tests() links this into the operator's tests.
add_library(fast_json STATIC EXCLUDE_FROM_ALL unit/operator/fast_json.cc)
target_compile_options(fast_json PRIVATE -O2)
target_link_libraries(fast_json PRIVATE nlohmann_json::nlohmann_json)

add_library(shared_test_main STATIC EXCLUDE_FROM_ALL unit/shared_main.cc)
penstock_optimize(shared_test_main test)
target_link_libraries(shared_test_main PRIVATE GTest::gtest fmt::fmt spdlog::spdlog)
