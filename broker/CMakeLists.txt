penstock_submodules(storage remote raft security security/login metadata controller node replication maintenance coordinator net
                    remote/manager share handlers metrics server/container server)
