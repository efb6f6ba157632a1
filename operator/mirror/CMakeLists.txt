penstock_module(operator/mirror
                DEPS base base/aio kafka kafka/account kafka/mirror operator/kube operator/kube/object operator/resources operator/admin
                     operator/controller operator/pki
                LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(operator/mirror DEPS tests/unit/operator/world)
