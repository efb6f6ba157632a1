penstock_submodules(storage raft security metadata replication coordinator net handlers server)
