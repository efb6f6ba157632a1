penstock_module(operator/controller
                DEPS base base/aio kafka kafka/account operator/kube operator/kube/object operator/resources
                     operator/admin operator/api
                LIBS nlohmann_json::nlohmann_json)
penstock_precompile(operator/controller <cmake/json_templates.h> <base/log.h> <operator/controller/deps.h>)
penstock_unit_tests(operator/controller DEPS tests/unit/operator/world PRECOMPILE <tests/unit/operator/world/world.h>)
