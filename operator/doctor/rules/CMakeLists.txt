penstock_module(operator/doctor/rules DEPS base kafka kafka/client kafka/groups operator/api operator/kube/object operator/resources
                     operator/rebalance/planner
                LIBS nlohmann_json::nlohmann_json fmt::fmt)
penstock_precompile(operator/doctor/rules <fmt/format.h> <fmt/ranges.h>)
penstock_unit_tests(operator/doctor/rules DEPS base operator/kube/object)
