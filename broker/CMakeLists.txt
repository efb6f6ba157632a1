penstock_submodules(storage raft security security/login metadata replication coordinator net handlers metrics server/env server)
