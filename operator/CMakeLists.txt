add_compile_options(${PENSTOCK_SMALL_CODE})
penstock_submodules(kube pki resources doctor/rules doctor/collect admin controller rebalance/planner rebalance topic
                    backup cluster user local server)
