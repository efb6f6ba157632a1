penstock_module(operator/cluster FOLDERS steps
                DEPS base base/aio kafka operator/kube operator/kube/object operator/resources
                     operator/admin operator/backup operator/mirror operator/controller operator/doctor/collect operator/doctor/rules operator/pki
                     operator/rebalance operator/rebalance/planner operator/topic kafka/client kafka/config kafka/tls
                LIBS nlohmann_json::nlohmann_json)
penstock_precompile(operator/cluster <cmake/json_templates.h> <base/log.h> <operator/cluster/cluster_context.h>)
penstock_unit_tests(operator/cluster DEPS tests/unit/operator/world PRECOMPILE <tests/unit/operator/world/world.h>)
