penstock_python_tests(security)
# On the local runtime, as those of ../quickstart.
set_tests_properties(integration.security.kafka_users_test PROPERTIES RESOURCE_LOCK localhost-9092)
set_tests_properties(integration.security.operator_test PROPERTIES RESOURCE_LOCK localhost-9092 TIMEOUT 600)
