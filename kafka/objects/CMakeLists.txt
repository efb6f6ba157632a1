set(PENSTOCK_OPTIMIZATION size)
penstock_module(kafka/objects DEPS kafka/login kafka/tls base/objects/azure base/objects/s3 base/objects base/net base/aio base)
