penstock_module(cli/import DEPS base kafka kafka/config operator/kube/object operator/resources LIBS nlohmann_json::nlohmann_json fmt::fmt)
penstock_precompile(cli/import <cmake/json_templates.h> <fmt/format.h>)
penstock_unit_tests(cli/import DEPS base operator/kube/object operator/resources tests/support)
