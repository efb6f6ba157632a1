penstock_module(operator/topic
                DEPS base base/aio kafka operator/kube operator/kube/object operator/resources
                     operator/admin operator/controller operator/rebalance
                LIBS nlohmann_json::nlohmann_json)
penstock_precompile(operator/topic <cmake/json_templates.h> <base/log.h> <operator/topic/topic_context.h>)
penstock_unit_tests(operator/topic DEPS tests/unit/operator/world PRECOMPILE <tests/unit/operator/world/world.h>)
