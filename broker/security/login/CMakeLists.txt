set(PENSTOCK_OPTIMIZATION size)
penstock_module(broker/security/login DEPS kafka/sasl kafka/tls base LIBS PkgConfig::RE2 nlohmann_json::nlohmann_json)
penstock_unit_tests(broker/security/login)
