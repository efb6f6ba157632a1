set(PENSTOCK_OPTIMIZATION size)
penstock_module(kafka/login DEPS kafka/client kafka/sasl kafka/tls base/identity base/rest base/net base/aio base
                LIBS PkgConfig::RE2 nlohmann_json::nlohmann_json)
