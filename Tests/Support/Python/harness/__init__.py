# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Starts machines, nodeos and groups of peers for the system tests and the benchmarks. Tests/README.md describes the modules."""
