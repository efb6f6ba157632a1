penstock_module(cli/backup
                DEPS base base/aio base/net base/objects base/identity base/rest kafka/account kafka/backup kafka/client
                     kafka/objects kafka/tls
                     operator/admin operator/doctor/rules operator/kube operator/kube/object operator/pki operator/resources
                LIBS nlohmann_json::nlohmann_json fmt::fmt)
penstock_precompile(cli/backup <cmake/json_templates.h> <fmt/format.h>)
penstock_unit_tests(cli/backup DEPS base operator/kube/object)
