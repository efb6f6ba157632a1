add_executable(penstock-test-kube kube_tool.cc)
penstock_optimize(penstock-test-kube test)
target_link_libraries(penstock-test-kube PRIVATE penstock_operator_api penstock_operator_kube)
penstock_python_tests(kube)
