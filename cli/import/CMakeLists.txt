penstock_module(cli/import FOLDERS bitnami strimzi
                DEPS base kafka kafka/config kafka/sasl operator/kube/document operator/kube/object operator/resources
                LIBS nlohmann_json::nlohmann_json fmt::fmt)
penstock_precompile(cli/import <cmake/json_templates.h> <fmt/format.h>)
penstock_unit_tests(cli/import DEPS base operator/kube/object operator/resources tests/support)
