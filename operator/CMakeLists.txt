add_compile_options(${PENSTOCK_SMALL_CODE})
penstock_submodules(kube pki resources diagnosis examination reconcile local server)
