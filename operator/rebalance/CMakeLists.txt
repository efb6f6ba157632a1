penstock_module(operator/rebalance
                DEPS base base/aio kafka kafka/client operator/kube/object operator/resources operator/admin
                     operator/doctor/rules operator/rebalance/planner
                LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(operator/rebalance)
