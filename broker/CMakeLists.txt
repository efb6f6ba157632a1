penstock_submodules(storage remote raft security security/login metadata health controller node replication maintenance coordinator net
                    peers tiering backup mirror share traffic handlers metrics server/container server)
