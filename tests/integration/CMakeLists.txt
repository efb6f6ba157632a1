penstock_submodules(storage format broker groups transactions client quorum replication mixed security apps kube chart docs operator local quickstart)
