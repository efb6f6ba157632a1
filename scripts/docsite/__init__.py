"""What scripts/docs is made of. Only `build` and `reference` need more than Python's own library."""
