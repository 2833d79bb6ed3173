// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Former names, until all callers use the new ones.
public typealias ActDocument = OperatorAct
public typealias SwitchDocument = OpenSwitch
public typealias GivenUpDocument = GivenUpRegion
public typealias RegionStanding = RegionActivity
