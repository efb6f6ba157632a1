penstock_submodules(support conformance integration sim faults troubles fuzz e2e bench)
