package placement

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Decision is a command for the leader to propose. Body is the command's type in package wire.
type Decision struct {
	Number wire.Number
	Body   any
}

// mostPlacements bounds the assignments in one command, so that a log entry stays small.
const mostPlacements = 256

// Decide assigns pending tasks to nodes. now is the leader's clock in Unix milliseconds. next is
// the earliest time at which the pause of a failed task ends, or 0.
//
// Jobs of higher priority come first, then older ones. All tasks of a gang are assigned or none.
// An elastic stage gets the least number of tasks that it needs; after all jobs of the same
// priority had their turn, it grows onto nodes and GPUs where it has none. Elastic tasks on CPUs and tests are
// also granted the spare cores of their nodes, since they use all they get. A trial
// is not, because other trials run beside it. If a job finds no room, elastic tasks of lower
// priority are recalled.
func Decide(v *state.View, now int64) (decisions []Decision, next int64) {
	p := newPlanner(v, now)
	for _, n := range v.Nodes(nil) {
		if n.Status == wire.NodeDraining {
			p.drainNode(n)
		}
	}
	jobs := v.OpenJobs()
	slices.SortStableFunc(jobs, func(a, b *wire.Job) int { return cmp.Compare(b.Priority, a.Priority) })
	p.largestWaiting = p.findLargestWaiting(jobs)
	for len(jobs) > 0 && !p.reserved {
		samePriority := slices.IndexFunc(jobs, func(j *wire.Job) bool { return j.Priority != jobs[0].Priority })
		if samePriority < 0 {
			samePriority = len(jobs)
		}
		p.placeJobs(jobs[:samePriority])
		jobs = jobs[samePriority:]
	}
	if len(p.batch) > 0 {
		p.decisions = append(p.decisions, Decision{wire.CmdAssign, wire.Assign{Placements: p.batch}})
	}
	if p.next == math.MaxInt64 {
		p.next = 0
	}
	return p.decisions, p.next
}

// placeJobs assigns what it can of jobs of one priority.
func (p *planner) placeJobs(jobs []*wire.Job) {
	p.growing, p.unplaced = nil, nil
	for _, j := range jobs {
		for s := range p.v.Ready(j.ID) {
			if p.isFull(s) && len(p.unplaced) > 0 {
				break
			}
			p.placeStage(s)
		}
	}
	p.growElastic()
	p.recallLower(jobs[0].Priority)
}

// planner holds the decisions of one call of Decide and the resources that they leave.
type planner struct {
	v         *state.View
	now, next int64
	nodes     []*wire.Node
	free      map[string]wire.Resources // by node, after the assignments so far
	replicas  map[string]map[string]int // of services: JOB/STAGE → node → tasks
	occupied  map[string]places         // of elastic stages, by JOB/STAGE
	growing   []growingStage
	unplaced  []unplacedTasks
	reserved  bool // recalled tasks make room for jobs considered so far; jobs of lower priority must not take it
	batch     []wire.Placement
	decisions []Decision
	placed    int

	reservedGPUs   places // for stages that wait
	largestWaiting int    // share of a GPU in percent; see rankGPU
}

// newPlanner returns a planner that has assigned nothing yet.
func newPlanner(v *state.View, now int64) *planner {
	p := &planner{
		v: v, now: now, next: math.MaxInt64, free: map[string]wire.Resources{}, replicas: map[string]map[string]int{},
		occupied: map[string]places{}, reservedGPUs: places{},
	}
	for _, n := range v.Nodes(nil) {
		if n.Status == wire.NodeReady {
			p.nodes = append(p.nodes, n)
			p.free[n.ID] = state.Free(n, v.TasksOf(nil, n.ID))
		}
	}
	return p
}

// isFull reports whether no task of the stage can be assigned now: the command is full, or no
// node has a free core and the stage needs one.
func (p *planner) isFull(s *wire.Stage) bool {
	if p.placed >= mostPlacements || s.Resources.Cores == 0 {
		return p.placed >= mostPlacements
	}
	for _, f := range p.free {
		if f.Cores > 0 {
			return false
		}
	}
	return true
}

// placeStage assigns what it can of a stage's pending tasks.
func (p *planner) placeStage(s *wire.Stage) {
	var pending []*wire.Task
	for k := range p.v.Pending(s.Job, s.Name) {
		// A longer pause means that the leader's clock was set back, or is behind that of the leader before.
		if k.Pause > p.now && k.Pause-p.now <= state.MaxPause {
			p.next = min(p.next, k.Pause)
			continue
		}
		if pending = append(pending, k); len(pending) >= mostPlacements && s.Run != jobfile.Gang {
			break
		}
	}
	if need := p.v.MemoryFor(s); need != s.Resources.MemoryMB {
		estimated := *s
		estimated.Resources.MemoryMB = need
		s = &estimated
	}
	switch s.Run {
	case jobfile.Elastic:
		p.placeElastic(s, pending)
		return
	case jobfile.Gang:
		if len(pending) == s.Tasks {
			p.placeGang(s, pending)
		}
		return
	default:
	}
	for at, k := range pending {
		o, ok := p.bestOffer(s, nil)
		if !ok || p.placed >= mostPlacements {
			p.postpone(s, len(pending)-at, 1)
			return
		}
		if stagekind.Of(s.Kind).Apart {
			p.countReplicas(s)[o.node.ID]++
		}
		p.batch = append(p.batch, p.assignTask(k, s, o))
	}
}

// postpone notes tasks that a stage needs and for which no node has room.
func (p *planner) postpone(s *wire.Stage, tasks, least int) {
	p.unplaced = append(p.unplaced, unplacedTasks{s: s, tasks: tasks, least: least, reserved: p.reservedGPUs})
	p.reserveGPUs(s, least)
}

// placeGang assigns all tasks of a gang, or none.
func (p *planner) placeGang(s *wire.Stage, tasks []*wire.Task) {
	before := make(map[string]wire.Resources, len(p.free))
	maps.Copy(before, p.free)
	placements := make([]wire.Placement, 0, len(tasks))
	for _, k := range tasks {
		o, ok := p.bestOffer(s, nil)
		if !ok {
			p.free = before
			p.placed -= len(placements)
			p.postpone(s, len(tasks), len(tasks))
			return
		}
		placements = append(placements, p.assignTask(k, s, o))
	}
	p.decisions = append(p.decisions, Decision{wire.CmdAssign, wire.Assign{Placements: placements, Gang: true}})
}
