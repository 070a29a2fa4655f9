package train

import (
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
	"cohort/dkt"
	"cohort/worker/task"
)

// reportEvery is the minimum interval between progress reports within an epoch.
const reportEvery = 200 * time.Millisecond

// FirstStep is the log message that a member writes after its first training step.
const FirstStep = "first step done"

// monitor implements dkt.Observer. It reports progress and epochs to the coordinator, and passes states to the saver.
// Its measurements never affect the weights.
type monitor struct {
	env      task.Env
	saver    *saver
	reporter *epochReporter
	now      func() time.Time

	epoch        int             // number of completed epochs when epochSince was set; -1 before that
	epochSince   time.Time       // start of the current epoch; zero if this task joined mid-epoch
	epochSeconds map[int]float64 // durations of the epochs that this task trained in full

	config        dkt.Config
	lastEpoch     dkt.EpochReport // report of the last finished epoch; zero if there is none
	rateSince     time.Time       // start of the current uninterrupted stretch of steps
	lastReport    time.Time
	finishedTime  time.Duration // total duration of the earlier stretches, which excludes validation and waiting
	answers       int64         // answers trained on in total
	answersSince  int64         // answers trained on since rateSince
	stepsPerEpoch int
	gradientNorm  float64 // gradient norm of the last step that measured it

	pace        paceMeter
	reportsPace bool // true for rank 0 of an elastic stage

	steps *roundSteps // nil unless the stage has a worker history

	savesCheckpoints bool      // true for rank 0, which alone saves checkpoints
	lastSave         time.Time // when a state was last handed to the saver

	mu     sync.Mutex // guards the fields below
	rounds roundStats
}

func newMonitor(env task.Env, s *saver, r *epochReporter, c dkt.Config) *monitor {
	m := &monitor{env: env, saver: s, reporter: r, now: time.Now, config: c, epoch: -1, epochSeconds: map[int]float64{}}
	m.rateSince = m.now()
	m.lastSave = m.rateSince
	return m
}

// beginRound records that the member starts a round with the state st.
func (m *monitor) beginRound(r wire.Round, member dkt.Member, st *dkt.State) {
	if n := len(st.History); n > 0 {
		m.lastEpoch = st.History[n-1]
	}
	m.savesCheckpoints = member.Rank == 0
	m.pace = paceMeter{round: r.Number}
	if m.epoch != st.Epoch { // an epoch is timed only if this task trains it from its first step
		m.epoch = st.Epoch
		m.epochSince = time.Time{}
		if st.Step == 0 {
			m.epochSince = m.now()
		}
	}
	m.reportEpochs(st)
	m.pauseRate(m.now())

	m.mu.Lock()
	defer m.mu.Unlock()
	m.rounds.begin(r.Number, positionOf(st))
	m.env.Logger.Info("round begins", "round", r.Number, "members", member.Size, "rank", member.Rank, "epoch", st.Epoch,
		"step", st.Step)
}

// pauseRate adds the current stretch of steps to m.finishedTime, and begins a new stretch at now. The time since the
// last step does not count toward the throughput.
func (m *monitor) pauseRate(now time.Time) {
	if m.answersSince > 0 {
		m.finishedTime += m.rounds.lastStep.Sub(m.rateSince)
	}
	m.answersSince = 0
	m.rateSince = now
}

// rate returns the training throughput in answers per second, excluding validation time. The current stretch of steps
// counts until upTo, so upTo = m.rateSince leaves out its duration.
func (m *monitor) rate(upTo time.Time) float64 {
	d := m.finishedTime
	if m.answersSince > 0 {
		d += upTo.Sub(m.rateSince)
	}
	if d <= 0 {
		return 0
	}
	return float64(m.answers) / d.Seconds()
}

// StepDone implements dkt.Observer. It reports progress periodically, and triggers checkpoints during long epochs.
func (m *monitor) StepDone(r dkt.StepReport, state func() (*dkt.State, error)) {
	defer m.saveIfDue(state)
	if m.answers == 0 {
		m.env.Logger.Info(FirstStep, "epoch", r.Epoch, "step", r.Step)
	}
	m.answers += r.Answers
	m.answersSince += r.Answers
	m.stepsPerEpoch = r.Steps
	if r.Norm > 0 {
		m.gradientNorm = r.Norm
	}

	now := m.now()
	m.countStep(now)
	m.recordStep(r, now)
	m.env.Logger.Debug("step done", "epoch", r.Epoch, "step", r.Step)
	if r.Step == r.Steps { // validation comes next
		m.pauseRate(now)
	}
	if r.Step >= r.Steps || now.Sub(m.lastReport) >= reportEvery {
		m.reportStep(r, now)
	}
}

// reportStep reports the progress after a step.
func (m *monitor) reportStep(r dkt.StepReport, now time.Time) {
	m.lastReport = now
	p := m.progress("training", r.Epoch, r.Step)
	p.Rate = m.rate(now)
	if m.lastEpoch.Epoch == 0 { // no epoch has finished, so there is no epoch's loss to report
		p.Loss = r.Loss
	}
	if r.Step == r.Steps {
		p.Message = phrase.Validating
	}
	m.env.Progress(p)
}

// saveEvery is the maximum interval between checkpoints, unless a single step takes longer.
const saveEvery = 5 * time.Minute

// saveIfDue hands the state to the saver if the last checkpoint is older than saveEvery. It calls the state function
// only then, because that function makes a pass over all weights.
func (m *monitor) saveIfDue(state func() (*dkt.State, error)) {
	if !m.savesCheckpoints || m.now().Sub(m.lastSave) < saveEvery {
		return
	}
	st, err := state()
	if err != nil {
		m.env.Logger.Warn("no checkpoint in the middle of an epoch", "error", err)
		return
	}
	m.queueCheckpoint(st)
}

// queueCheckpoint hands a state to the saver, and reports the steps that led to it.
func (m *monitor) queueCheckpoint(st *dkt.State) {
	m.reportSteps()
	m.saver.enqueue(st, m.membership().Round)
	m.lastSave = m.now()
}

// waitingProgress returns the progress of a member that waits for a round. st is nil before the first round.
func (m *monitor) waitingProgress(st *dkt.State) wire.Progress {
	const message = "waiting for the other workers"
	if st == nil {
		return wire.Progress{Message: message, Epochs: m.config.PlannedEpochs(0)}
	}
	// st.Epoch counts the completed epochs, so the current epoch is the next one unless training has ended.
	epoch := st.Epoch + 1
	if st.Done {
		epoch = st.Epoch
	}
	return m.progress(message, epoch, st.Step)
}

// progress returns a progress report. epoch is counted from 1, and step is the number of completed steps in that epoch.
func (m *monitor) progress(message string, epoch, step int) wire.Progress {
	membership := m.membership()
	epochs := m.config.PlannedEpochs(epoch - 1)
	var pace *wire.Pace
	if m.reportsPace {
		pace = m.pace.latest
	}
	stepsPerEpoch := int64(m.stepsPerEpoch)
	return wire.Progress{
		Message:    message,
		Epoch:      epoch,
		Epochs:     epochs,
		LengthNote: lengthNote(m.config, epochs),
		Done:       int64(epoch-1)*stepsPerEpoch + int64(step),
		Total:      int64(epochs) * stepsPerEpoch,
		Loss:       m.lastEpoch.Loss,
		ValidAUC:   m.lastEpoch.Valid.AUC,
		Norm:       m.gradientNorm,
		Rate:       m.rate(m.rateSince),
		Membership: &membership,
		Pace:       pace,
	}
}

// EpochDone implements dkt.Observer. It reports the epoch and, on rank 0, queues a checkpoint.
func (m *monitor) EpochDone(r dkt.EpochReport, st *dkt.State) error {
	m.lastEpoch = r
	m.env.Logger.Info("epoch done", "epoch", r.Epoch, "loss", r.Loss, "valid_auc", r.Valid.AUC, "best", r.Best)
	m.env.Progress(m.progress("training", r.Epoch, m.stepsPerEpoch))

	now := m.now()
	if !m.epochSince.IsZero() {
		m.epochSeconds[r.Epoch] = now.Sub(m.epochSince).Round(time.Millisecond).Seconds()
	}
	m.epoch = r.Epoch
	m.epochSince = now
	m.reportEpochs(st)
	if m.savesCheckpoints {
		m.queueCheckpoint(st)
	}

	m.rateSince = m.now()
	m.lastReport = m.rateSince
	return nil
}

// reportEpochs passes the epochs of st to the reporter. During training only rank 0 reports. At the end every member
// does, because the first result ends the stage and later reports would be rejected.
func (m *monitor) reportEpochs(st *dkt.State) {
	if (m.savesCheckpoints || st.Done) && len(st.History) > 0 {
		m.reporter.report(epochMetrics(st.History, m.epochSeconds))
	}
}
