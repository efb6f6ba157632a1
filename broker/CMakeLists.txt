penstock_submodules(storage remote raft security security/login metadata health controller node replication maintenance coordinator net
                    remote/manager remote/backup share handlers metrics server/container server)
