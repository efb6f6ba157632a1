penstock_python_tests(apps TIMEOUT 600)
