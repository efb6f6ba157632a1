penstock_module(kafka/tls/serving DEPS kafka/tls base base/aio base/net)
