penstock_submodules(kube pki resources reconcile local server)
