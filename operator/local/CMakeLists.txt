penstock_module(operator/local DEPS base base/aio base/net operator/kube/document operator/kube/object operator/resources
                LIBS nlohmann_json::nlohmann_json)
penstock_precompile(operator/local <cmake/json_templates.h> <operator/local/objects.h>)
penstock_program(penstock-local operator/local)
penstock_unit_tests(operator/local)
