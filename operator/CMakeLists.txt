set(PENSTOCK_OPTIMIZATION size)
penstock_submodules(kube pki resources api doctor/rules doctor/collect admin controller rebalance/planner rebalance topic
                    backup mirror cluster user local server)
