package train

import (
	"time"

	"cohort/coordinator/wire"
	"cohort/dkt"
)

// reportStepsEvery limits how many steps the history lacks if all workers are lost during a long epoch.
const reportStepsEvery = 10 * time.Second

// roundSteps tracks the steps that a member has completed in its current round, for the stage's wire.WorkerHistory.
type roundSteps struct {
	round       wire.Round
	balancer    *balancer
	first, last int64 // counted from 1, across all epochs; 0 until the round has completed a step
	reported    time.Time
}

// recordStep adds a completed step to m.steps. The first step of a round is reported at once, because it tells the
// coordinator where the previous round ended. Rank 0 also reports periodically.
func (m *monitor) recordStep(r dkt.StepReport, now time.Time) {
	if m.steps == nil {
		return
	}
	m.steps.last = int64(r.Epoch-1)*int64(r.Steps) + int64(r.Step)
	if m.steps.first == 0 {
		m.steps.first = m.steps.last
		m.reportSteps()
		m.reporter.sendNow()
	} else if m.savesCheckpoints && now.Sub(m.steps.reported) >= reportStepsEvery {
		m.reportSteps()
	}
}

// reportSteps passes the steps of the current round to the reporter.
func (m *monitor) reportSteps() {
	s := m.steps
	if s == nil || s.first == 0 {
		return
	}
	s.reported = m.now()
	shares := map[string]int{}
	for rank, member := range s.round.Members {
		shares[member.Task] = s.balancer.shares[rank]
	}
	m.reporter.reportSteps(&wire.RoundSteps{
		Round:     s.round.Number,
		FirstStep: s.first,
		LastStep:  s.last,
		Shares:    shares,
		Recovery:  m.membership(),
		Pace:      m.pace.latest,
	})
}
