# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The parts of Benchmarks/public-chain.py. `scenarios` lists what is measured, and `chain` describes the chain.
Benchmarks/floods.py uses the same group, with the input in `floods`."""
