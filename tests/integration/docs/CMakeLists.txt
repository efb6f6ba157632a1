penstock_python_tests(docs TIMEOUT 600)
set_tests_properties(integration.docs.commands_test PROPERTIES RESOURCE_LOCK localhost-9092)
