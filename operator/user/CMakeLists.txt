penstock_module(operator/user
                DEPS base base/aio kafka operator/kube operator/kube/object operator/resources
                     operator/cluster operator/controller operator/pki kafka/client
                LIBS nlohmann_json::nlohmann_json)
penstock_precompile(operator/user <cmake/json_templates.h> <base/log.h> <operator/user/user_context.h>)
penstock_unit_tests(operator/user DEPS tests/unit/operator/world PRECOMPILE <tests/unit/operator/world/world.h>)
