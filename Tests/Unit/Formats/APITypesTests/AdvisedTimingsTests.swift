// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@Test(arguments: [(0.2, 750, 250), (30, 750, 250), (110, 750, 450), (290, 1200, 1200), (1e300, 14_400_000, 14_400_000)])
func advisedTimingsAreFourRoundTripsOrTheDefaults(roundTrip: Double, lease: Int, election: Int) {
    #expect(advisedTimings(roundTrip: roundTrip) == (lease, election))
}
