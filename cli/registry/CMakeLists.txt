penstock_module(cli/registry DEPS cli/decode kafka/login kafka/client base/identity base/rest base/net base/aio base
                LIBS nlohmann_json::nlohmann_json fmt::fmt)
