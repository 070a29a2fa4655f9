package placement

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// lineID identifies a line: the stages of one owner that either need a GPU or do not. All runs of schedules have one owner, so
// that they end in order instead of all starting at once.
type lineID struct {
	owner, pool           string
	priority              int
	isScheduled, needsGPU bool
}

func lineOf(j *wire.Job, onGPU bool) lineID {
	id := lineID{owner: j.Owner, pool: j.Pool, priority: j.Priority, needsGPU: onGPU}
	if j.Schedule != "" {
		id.owner = ""
		id.isScheduled = true
	}
	return id
}

func needsGPU(s *wire.Stage) bool { return s.GPU > 0 && !s.OrCPU }

// takesTurn reports whether a stage moves its job back in its line: it is a trial, or a fold or a command outside a schedule's run.
func takesTurn(j *wire.Job, s *wire.Stage) bool {
	if s.Of == jobfile.CrossStage || (s.Of == "" && s.Kind == stagekind.Exec) {
		return j.Schedule == ""
	}
	return s.Of != ""
}

// movesLineBack reports whether a stage's start ends its owner's wait. A pipeline's other stages are short, and would otherwise each
// wait for a round of other owners' commands.
func movesLineBack(j *wire.Job, s *wire.Stage) bool {
	return takesTurn(j, s) || (s.Kind == stagekind.Train && j.Schedule == "")
}

// A standing decides who goes first: whoever holds less, and then whoever has waited longer.
type standing struct {
	held  int    // in percent of a core or a GPU
	since uint64 // a Raft index
}

func (a standing) compare(b standing) int {
	return cmp.Or(cmp.Compare(a.held, b.held), cmp.Compare(a.since, b.since))
}

// A share is what a line or a job holds, and when it was last served.
type share struct {
	held    int
	routine int    // the largest task of those stages of schedules' runs that take no turns; together they count as this one
	started uint64 // the Raft index at which it was last moved back
}

// standingSince returns the standing of a share whose first job arrived at a Raft index.
func (s share) standingSince(arrived uint64) standing {
	return standing{held: s.held + s.routine, since: max(s.started, arrived)}
}

// turns has the shares of the lines, and of the jobs by ID.
type turns struct {
	lines map[lineID]share
	jobs  map[string]share
}

func newTurns() turns { return turns{lines: map[lineID]share{}, jobs: map[string]share{}} }

// weighTask returns as how many tasks a running task counts. A command on the CPU counts with all the cores that it has reserved.
func weighTask(k *wire.Task, s *wire.Stage) int {
	if s.Kind == stagekind.Exec && !needsGPU(s) {
		return max(k.Granted.Cores, 1)
	}
	return 1
}

// add records that tasks of a job's stage have started at a Raft index, and still run.
func (t turns) add(j *wire.Job, s *wire.Stage, tasks int, index uint64) {
	size := wholeGPU * s.Resources.Cores
	if needsGPU(s) {
		size = s.GPU
	}
	id := lineOf(j, needsGPU(s))
	line := t.lines[id]
	if j.Schedule != "" && !takesTurn(j, s) {
		// A retraining then neither waits for a sweep nor stops it.
		line.routine = max(line.routine, size)
	} else {
		line.held += tasks * size
	}
	if movesLineBack(j, s) {
		line.started = max(line.started, index)
	}
	t.lines[id] = line

	if !takesTurn(j, s) {
		return
	}
	job := t.jobs[j.ID]
	if j.Schedule != "" {
		job.held += tasks // the runs of schedules go by their number of trials, and then by age
	} else {
		job.held += tasks * size
		job.started = max(job.started, index)
	}
	t.jobs[j.ID] = job
}

// remember copies from the previous decision when the open jobs and their owners were last served. It includes lines that have no
// ready stage at present, because two searches could otherwise pass a third line in the gaps between their trials.
func (t turns) remember(last turns, open []*wire.Job) {
	for k, j := range open {
		rememberStart(t.jobs, last.jobs, j.ID)
		if k == 0 || lineOf(j, false) != lineOf(open[k-1], false) {
			rememberStart(t.lines, last.lines, lineOf(j, false))
			rememberStart(t.lines, last.lines, lineOf(j, true))
		}
	}
}

func rememberStart[K comparable](current, last map[K]share, key K) {
	if started := last[key].started; started > 0 {
		s := current[key]
		s.started = max(s.started, started)
		current[key] = s
	}
}

// A line has the ready stages of a lineID that have not had their turn.
type line struct {
	standing
	id     lineID
	stages []waitingStage
}

type waitingStage struct {
	standing
	job   *wire.Job
	stage *wire.Stage
}

// lookAhead is how many waiting stages of a job join the lines at first. The others get only the room that is left afterwards, so
// that a decision need not read a job's thousands of commands to fill one core.
const lookAhead = maxPlacements

// A backlog is the input of turns.serve.
type backlog struct {
	jobs  []*wire.Job // of one pool and priority, from oldest to newest
	ready func(job string) iter.Seq[*wire.Stage]
	// place assigns as many tasks of a stage as possible, and returns their number. They start at the Raft index next.
	place func(*wire.Stage) (tasks int)
	next  uint64
	// isFutile reports whether it is of no use to try a stage, or the later stages of its job.
	isFutile func(*wire.Stage) bool
}

// serve tries to place each ready stage once, in turns.
func (t turns) serve(b backlog) {
	lines, unread := t.formLines(b, 0, lookAhead)
	t.serveLines(b, lines)

	b.jobs = nil
	for _, first := range unread {
		if !b.isFutile(first.stage) {
			b.jobs = append(b.jobs, first.job)
		}
	}
	lines, _ = t.formLines(b, lookAhead, math.MaxInt)
	t.serveLines(b, lines)
}

// formLines puts a range of each job's ready stages into their lines. Positions count only the stages that are not running. unread
// has the first stage after each range.
func (t turns) formLines(b backlog, from, to int) (lines []*line, unread []waitingStage) {
	for _, j := range b.jobs {
		position := 0
		for s := range b.ready(j.ID) {
			if position == to {
				unread = append(unread, waitingStage{job: j, stage: s})
				break
			}
			isInRange := position >= from
			if s.Status != wire.Running {
				position++
			}
			if !isInRange {
				continue
			}
			id := lineOf(j, needsGPU(s))
			k := slices.IndexFunc(lines, func(l *line) bool { return l.id == id })
			if k < 0 {
				k = len(lines)
				lines = append(lines, &line{id: id})
			}
			lines[k].stages = append(lines[k].stages, waitingStage{standing: t.standingOf(j, s), job: j, stage: s})
		}
	}
	for _, l := range lines {
		slices.SortStableFunc(l.stages, func(a, b waitingStage) int { return a.compare(b.standing) })
		l.standing = t.lines[l.id].standingSince(l.stages[0].job.CreateIndex)
	}
	return lines, unread
}

// standingOf returns the standing of a stage within its line.
func (t turns) standingOf(j *wire.Job, s *wire.Stage) standing {
	own := t.jobs[j.ID].standingSince(j.CreateIndex)
	if !takesTurn(j, s) {
		own.since = j.CreateIndex // so that a script's evaluation does not wait for the scripts of all later jobs
	}
	return own
}

// serveLines empties the lines. A line keeps its turn until one of its stages is placed.
func (t turns) serveLines(b backlog, lines []*line) {
	var skipped *wire.Job
	for len(lines) > 0 {
		l := slices.MinFunc(lines, func(a, b *line) int { return a.compare(b.standing) })
		for tasks := 0; tasks == 0 && len(l.stages) > 0; l.stages = l.stages[1:] {
			first := l.stages[0]
			if first.job == skipped || b.isFutile(first.stage) {
				skipped = first.job
				continue
			}
			tasks = b.place(first.stage)
			if tasks > 0 {
				t.add(first.job, first.stage, tasks, b.next)
				l.standing = t.lines[l.id].standingSince(first.job.CreateIndex)
			}
		}
		lines = slices.DeleteFunc(lines, func(l *line) bool { return len(l.stages) == 0 })
	}
}
