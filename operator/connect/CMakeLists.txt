penstock_module(operator/connect
                DEPS base base/aio base/net kafka kafka/mirror operator/kube operator/kube/object operator/resources operator/admin
                     operator/api operator/controller operator/pki
                LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(operator/connect DEPS tests/unit/operator/world)
