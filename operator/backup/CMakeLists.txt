penstock_module(operator/backup
                DEPS base base/aio kafka operator/kube operator/kube/object operator/resources operator/admin
                     operator/controller
                LIBS nlohmann_json::nlohmann_json)
penstock_unit_tests(operator/backup DEPS tests/unit/operator/world)
