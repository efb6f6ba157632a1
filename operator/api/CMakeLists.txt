penstock_module(operator/api DEPS base operator/kube operator/kube/object operator/resources
                LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(operator/api)
