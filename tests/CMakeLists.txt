penstock_submodules(support unit/operator/world conformance integration sim faults troubles fuzz e2e bench)
