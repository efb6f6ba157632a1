set(PENSTOCK_OPTIMIZATION size)
penstock_module(kafka/mirror DEPS kafka/account kafka/client kafka/login kafka/sasl kafka/tls kafka base base/aio
                LIBS PkgConfig::RE2 nlohmann_json::nlohmann_json)
penstock_unit_tests(kafka/mirror)
