# The simulated Kubernetes and brokers in which the unit tests run the reconcilers.
set(PENSTOCK_OPTIMIZATION test)
penstock_module(tests/unit/operator/world DEPS operator/server LIBS GTest::gtest)
