// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Testing

@testable import Guard
@testable import Leadership

/// The relations between the timing constants, on which their reasons rest.
@Suite struct TimingTests {
    private let slot = Duration.milliseconds(BlockTimestamp.slotMilliseconds)
    /// Each peer reports to the others so often.
    private let reportInterval = Duration.seconds(1)
    private var turn: Duration { slot * Int(ProducerSchedule.turn) }

    @Test func aSignedBlockIsFetchedBeforeAnybodyGivesUpOnIt() {
        #expect(NodeosTiming.ownBlockTime < NodeosTiming.ownBlockTimeWithLink)
        #expect(NodeosTiming.ownBlockTimeWithLink < Drain.longestWaitForCommit)
        #expect(NodeosTiming.ownBlockTimeWithLink < OverdueBlockWatch.longestDelivery)
        #expect(
            NodeosTiming.proposePause < NodeosTiming.stuckTime && NodeosTiming.stuckTime < NodeosTiming.unusableTime)
    }

    @Test func aLateBlockLeavesTheSuccessorAPartOfTheNextSlot() {
        #expect(OverdueBlockWatch.longestDelay < slot && OverdueBlockWatch.longestDelivery < slot)
        #expect(Drain.justCommitted < slot && slot < Drain.longestWaitForNextBlock)
    }

    @Test func aPauseOutlastsTheBlockInProgress() {
        #expect(slot < NodeosTiming.settleTime && NodeosTiming.afterLastRequest < NodeosTiming.settleTime)
        #expect(NodeosTiming.infoInterval < NodeosTiming.freshHead)
    }

    @Test func oneLateCallIsNoFault() {
        #expect(
            SigningWait.usualLimit < SigningWait.usualCommitLimit
                && SigningWait.usualCommitLimit < NodeosRequest.usualTimeout)
        #expect(
            StallDetector.shortest < NodeosRequest.usualTimeout
                && NodeosRequest.usualTimeout < NodeosTiming.unhealthyTime)
        #expect(NodeosTiming.stuckTime < NodeosTiming.unhealthyTime)
    }

    @Test func aLeaderHearsOfCommonStallsBeforeItsPatienceEnds() {
        #expect(StallDetector.shortest + reportInterval < Overload.patience)
        #expect(Overload.patience < LastResort.patience && LastResort.patience < turn)
    }

    @Test func aLastResortGetsTheTimeToCommitItsOwnBlock() {
        #expect(NodeosRequest.rawBlockTimeout + NodeosTiming.stuckTime <= LastResort.patience)
        #expect(HandOverPolicy.longestPause <= LastResort.retryInterval)
        #expect(AgreedClock.trial < LastResort.retryInterval && NodeosTiming.clockRetry <= LastResort.retryInterval)
    }

    /// Spring stops producing after 6 s without votes.
    @Test func theGuardKnowsOfMissingVotesBeforeNodeosStops() {
        #expect(VoteWatch.recently < VoteWatch.gracePeriod && VoteWatch.gracePeriod < .seconds(6))
        #expect(NodeosTiming.renewResume + NodeosTiming.checkInterval < .seconds(6))
    }

    @Test func aBacklogsEarlyBlocksAreNoSignOfAWrongClock() {
        #expect(
            turn < .milliseconds(NodeosTiming.maxBlockLead)
                && NodeosTiming.maxPlausibleClockSkew < NodeosTiming.maxBlockLead)
    }

    @Test func anActivationOutlastsItsWaits() {
        #expect(BootstrapProgress.longestGap < BootstrapProgress.stableTime)
        #expect(BootstrapProgress.stableTime + BootstrapProgress.reportWait < Activation.usualLimit)
        #expect(BootstrapProgress.stableTime + BootstrapProgress.spreadTime < Activation.usualLimit)
        #expect(HeadInquiry.followersTime + BootstrapProgress.fetchTime < Activation.usualLimit)
    }

    @Test func anAnnouncementOutlastsEverySearchForItsBlocks() {
        #expect(
            HeadInquiry.connectTime < HeadInquiry.handshakeTime && HeadInquiry.handshakeTime < HeadInquiry.followersTime
        )
        #expect(BlockFetch.round < AnnouncedHead.lifetime)
        #expect(HeadInquiry.followersTime + BootstrapProgress.fetchTime < AnnouncedHead.lifetime)
    }

    @Test func aNewScheduleIsKnownWithinATurn() {
        #expect(OwnTurns.validityBeforeChange < OverdueBlockWatch.longestDelay && OwnTurns.validity < turn)
        #expect(.milliseconds(OwnTurns.margin) < turn)
    }
}
