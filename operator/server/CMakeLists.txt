penstock_module(operator/server DEPS base base/aio base/net operator/kube operator/kube/object operator/resources
                     operator/admin operator/api operator/controller operator/rebalance ${PENSTOCK_KIND_MODULES}
                LIBS nlohmann_json::nlohmann_json Threads::Threads)
penstock_precompile(operator/server <cmake/json_templates.h> <operator/server/operator.h>)
penstock_program(penstock-operator operator/server)
penstock_unit_tests(operator/server DEPS tests/unit/operator/world)
