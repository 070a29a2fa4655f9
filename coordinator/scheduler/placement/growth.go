package placement

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/wire"
)

// paceLifetime is how long the measurements of a stage remain valid, in milliseconds. The stage is then measured
// again, so that a temporary slowdown of the network does not limit it for good.
const paceLifetime = 10 * 60_000

// Growth records the measured speeds of elastic stages, by job and stage. LimitGrowth modifies it. It is not replicated,
// so a new leader measures again.
type Growth map[[2]string]*paces

// forStage returns the measurements of a stage, which it creates if necessary.
func (g Growth) forStage(key [2]string, now int64) *paces {
	if g[key] == nil {
		g[key] = &paces{since: now, bySize: map[int]wire.Pace{}}
	}
	return g[key]
}

// paces holds the speeds of one stage.
type paces struct {
	since  int64             // time of the first measurement
	round  uint64            // the latest round that was measured
	bySize map[int]wire.Pace // by the number of members
}

// LimitGrowth returns the commands that keep each elastic stage at the number of members that is fastest. reports has
// each stage's latest pace, keyed by job and stage. The other arguments are like those of FormRounds.
func LimitGrowth(
	v *state.View, reports map[[2]string]wire.Pace, requests map[string]PendingRequest, memory Growth, now int64,
) (decisions []scheduler.Decision) {
	running := map[[2]string]bool{}
	for _, j := range v.OpenJobs() {
		for s := range v.Running(j.ID) {
			r, ok := v.Round(nil, s.Job, s.Name)
			if s.Run != jobfile.Elastic || s.GrowsAlways || !ok || r.Number != s.Round {
				continue
			}
			key := [2]string{s.Job, s.Name}
			running[key] = true

			c := wire.LimitStage{Job: s.Job, Stage: s.Name, Round: r.Number, Limit: s.Limit}
			pace := reports[key]
			isPaceCurrent := pace.Round == r.Number && len(pace.Shares) == len(r.Members)
			if isPartitioned(r, requests) { // the stage may need other workers to continue at all
				c.Limit = 0
				delete(memory, key)
			} else if isPaceCurrent {
				measured := memory.forStage(key, now)
				measured.record(pace, now)
				c.Limit = measured.chooseLimit(s, len(pace.Shares), usesGPUs(v, s))
				c.Recall = tasksBeyond(c.Limit, v, r, pace.Shares)
			}
			if c.Limit != s.Limit {
				decisions = append(decisions, scheduler.Decision{Number: wire.CmdLimitStage, Body: c})
			}
		}
	}
	maps.DeleteFunc(memory, func(key [2]string, _ *paces) bool { return !running[key] })
	return decisions
}

// isPartitioned reports whether a member of a round could not connect to another member.
func isPartitioned(r *wire.Round, requests map[string]PendingRequest) bool {
	return slices.ContainsFunc(r.Members, func(m wire.Member) bool {
		return requests[m.Task].Round == r.Number && requests[m.Task].Accused != ""
	})
}

// usesGPUs reports whether any task of a stage has a GPU.
func usesGPUs(v *state.View, s *wire.Stage) bool {
	for k := range v.RunningTasks(s.Job, s.Name) {
		if k.Granted.GPUs != (wire.GPUs{}) {
			return true
		}
	}
	return false
}

// record stores the first pace of each round. It first discards the measurements if they have expired.
func (p *paces) record(current wire.Pace, now int64) {
	if now-p.since > paceLifetime {
		p.since = now
		p.round = 0
		clear(p.bySize)
	}
	if p.round != current.Round {
		p.round = current.Round
		p.bySize[len(current.Shares)] = current
	}
}

// chooseLimit returns the limit for a stage whose current round has size members, or 0 for no limit.
//
// Fewer members may be faster on GPUs, because each member launches the same kernels whatever its share. On CPUs, they
// may be faster only if the members compute for less than half of a step. In these cases the stage halves its size for
// as long as that is no slower, and then settles on the fastest size.
//
// If the largest measured size is the best, an existing limit becomes twice that size. The limit is lifted once it
// would cover all tasks. Lifting it at once could preempt many tasks for nothing.
func (p *paces) chooseLimit(s *wire.Stage, size int, onGPUs bool) int {
	fewerMayHelp := func(size int) bool { return onGPUs || mostlyWaits(p.bySize[size]) }
	sizes := slices.Sorted(maps.Keys(p.bySize))
	largest := sizes[len(sizes)-1]

	if fewerMayHelp(largest) {
		index := slices.Index(sizes, size)
		half := max((size+1)/2, s.Min)
		triedFewer := index > 0 && sizes[index-1] >= half // a size between half and the current size was measured
		canHalve := half < size && !triedFewer && fewerMayHelp(size)
		// Halve only if no larger size was clearly faster than the current size.
		if canHalve && p.fastest(sizes[index:]) == size {
			return half
		}
		if fastest := p.fastest(sizes); fastest < largest {
			return fastest
		}
	}

	if s.Limit == 0 || 2*largest >= s.Tasks {
		return 0
	}
	return 2 * largest
}

// mostlyWaits reports whether a member computes for less than half of a step.
func mostlyWaits(p wire.Pace) bool { return 2*p.ComputeNS < p.StepNS }

// fastest returns the smallest size whose step takes at most 5 % longer than the shortest step. sizes must be ascending
// and not empty.
func (p *paces) fastest(sizes []int) int {
	shortest := p.bySize[sizes[0]].StepNS
	for _, size := range sizes {
		shortest = min(shortest, p.bySize[size].StepNS)
	}
	tolerance := shortest / 20
	isFastEnough := func(size int) bool { return p.bySize[size].StepNS-shortest <= tolerance }
	return sizes[slices.IndexFunc(sizes, isFastEnough)]
}

// tasksBeyond returns the tasks that must leave so that at most limit tasks remain. The members with the largest
// shares, which are the fastest, remain. Tasks that have not joined the round yet leave first. shares has the members'
// shares by rank. A limit of 0 means no limit.
func tasksBeyond(limit int, v *state.View, r *wire.Round, shares []int) (leaving []wire.TokenOf) {
	if limit <= 0 {
		return nil
	}
	share := func(k *wire.Task) int {
		if rank := r.Rank(k.ID); rank >= 0 {
			return shares[rank]
		}
		return -1
	}

	tasks := slices.Collect(v.RunningTasks(r.Job, r.Stage))
	tasks = slices.DeleteFunc(tasks, func(k *wire.Task) bool { return k.Recalled != "" })
	slices.SortFunc(tasks, func(a, b *wire.Task) int {
		return cmp.Or(cmp.Compare(share(b), share(a)), cmp.Compare(a.Index, b.Index))
	})
	for _, k := range tasks[min(limit, len(tasks)):] {
		leaving = append(leaving, tokenOf(k))
	}
	return leaving
}
