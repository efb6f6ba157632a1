penstock_python_tests(quickstart TIMEOUT 600)
# All are at localhost:9092.
set_tests_properties(integration.quickstart.quickstart_test integration.quickstart.brokers_test
                     integration.quickstart.growth_test integration.quickstart.day2_test
                     integration.quickstart.pools_test integration.quickstart.volumes_test
                     integration.quickstart.console_test integration.quickstart.logs_test
                     integration.quickstart.steering_test
                     integration.quickstart.script_test integration.quickstart.hibernation_test PROPERTIES RESOURCE_LOCK localhost-9092)
