penstock_module(kafka/client NO_EXCEPTIONS DEPS kafka/groups kafka/tls kafka/sasl kafka base/aio base SMALL "admin_|access_admin|cluster|configs|errors|gap|messages|once|partition_reader")
penstock_precompile(kafka/client <kafka/client/admin_call.h>)
penstock_unit_tests(kafka/client)
