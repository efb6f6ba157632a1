penstock_module(operator/diagnosis DEPS base operator/kube/object LIBS nlohmann_json::nlohmann_json fmt::fmt)
penstock_precompile(operator/diagnosis <fmt/format.h> <fmt/ranges.h>)
penstock_unit_tests(operator/diagnosis DEPS base operator/kube/object)
