# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The parts of Benchmarks/clients.py."""
