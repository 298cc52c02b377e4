"""The modules of tests/bench, for the tests that run them at a small size."""

import bench_cluster
import crowd
import large_site
import results
import shapes
import site_load
import site_stage
import via

__all__ = [
    "bench_cluster",
    "crowd",
    "large_site",
    "results",
    "shapes",
    "site_load",
    "site_stage",
    "via",
]
