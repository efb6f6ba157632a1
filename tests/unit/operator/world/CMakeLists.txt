# The simulated Kubernetes and brokers in which the unit tests run the reconcilers.
penstock_module(tests/unit/operator/world DEPS operator/server LIBS GTest::gtest)
target_compile_options(penstock_tests_unit_operator_world PRIVATE -O0 $<$<CONFIG:Release>:-g0>)
