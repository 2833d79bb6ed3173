// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A call that changes a region, with its body.
public enum RegionCall: Hashable, Sendable {
    public enum Verb: CaseIterable, Sendable {
        case pause, resume, deactivate, activate, rebase, confirm

        public var endpoint: RegionEndpoint {
            switch self {
            case .pause: Endpoints.pause
            case .resume: Endpoints.resume
            case .deactivate: Endpoints.deactivate
            case .activate: Endpoints.activate
            case .rebase: Endpoints.rebase
            case .confirm: Endpoints.confirm
            }
        }
    }

    case state(Verb, RegionRequest)
    case beginSwitch(SwitchRecord)
    case endSwitch(SwitchEndRequest)

    /// The switch to which the call belongs.
    public var switchID: String? {
        switch self {
        case .state(_, let body): body.switch
        case .beginSwitch(let record): record.id
        case .endSwitch(let body): body.id
        }
    }
}

extension OperatorCall {
    public init(_ call: RegionCall) {
        switch call {
        case .state(let verb, let body): self.init(verb.endpoint, body)
        case .beginSwitch(let record): self.init(Endpoints.beginSwitch, record)
        case .endSwitch(let body): self.init(Endpoints.endSwitch, body)
        }
    }
}
