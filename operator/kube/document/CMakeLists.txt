penstock_module(operator/kube/document DEPS base LIBS nlohmann_json::nlohmann_json fmt::fmt PkgConfig::YAML)
penstock_unit_tests(operator/kube/document DEPS base)
