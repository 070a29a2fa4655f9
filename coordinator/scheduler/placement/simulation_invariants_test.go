package placement_test

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// The invariants count how many tasks fit with their own arithmetic, and use no function of the scheduler for that.

// countRoom returns how many further tasks of a stage fit on the ready workers of its pool, beside the tasks that stays selects.
func countRoom(v *state.View, stage *wire.Stage, stays func(*wire.Task) bool) (room int) {
	pool := poolOf(v, stage.Job)
	for _, n := range v.Nodes(nil) {
		if n.Status != wire.NodeReady || n.Pool != pool {
			continue
		}
		free := n.Resources
		for _, k := range v.TasksOf(nil, n.ID) {
			if stays(k) {
				free = free.Less(k.Granted)
			}
		}
		fit := stage.Tasks
		if stage.Resources.Cores > 0 {
			fit = min(fit, free.Cores)
		}
		if stage.Resources.MemoryMB > 0 {
			fit = min(fit, int(free.MemoryMB/stage.Resources.MemoryMB))
		}
		if stage.GPU > 0 {
			fit = min(fit, free.GPUs[0]/stage.GPU+free.GPUs[1]/stage.GPU)
		}
		room += fit
	}
	return room
}

// countLacking returns how many more tasks a stage needs before it can work.
func countLacking(v *state.View, stage *wire.Stage) int {
	running := len(slices.Collect(v.RunningTasks(stage.Job, stage.Name)))
	pending := len(slices.Collect(v.Pending(stage.Job, stage.Name)))
	switch {
	case stage.Run == jobfile.Elastic:
		return max(stage.Min-running, 0)
	case stage.Run == jobfile.Gang:
		return pending
	case stage.Run == jobfile.Batch && running > 0:
		return 0
	default:
		return min(pending, 1)
	}
}

func isService(v *state.View, k *wire.Task) bool {
	stage, _ := v.Stage(nil, k.Job, k.Stage)
	return stage.Run == jobfile.Service
}

func priorityOf(v *state.View, job string) int {
	j, _ := v.Job(nil, job)
	return j.Priority
}

// canEverWork reports whether a stage gets its minimum once all other tasks except services have ended.
func canEverWork(v *state.View, stage *wire.Stage) bool {
	stays := func(k *wire.Task) bool { return isService(v, k) || k.Job == stage.Job }
	return countRoom(v, stage, stays) >= countLacking(v, stage)
}

// findUnfinishedThatFits serves the first invariant: once faults stop, every job that fits ends.
func (s *simulation) findUnfinishedThatFits() *wire.Stage {
	v := s.Store.Read()
	for _, j := range v.OpenJobs() {
		stage := s.stageOf(j.ID)
		isServing := stage.Run == jobfile.Service && countLacking(v, stage) == 0
		if j.Priority != streamPriority && !isServing && canEverWork(v, stage) {
			return stage
		}
	}
	return nil
}

// isLaterReplica reports whether a task is a replica of lower priority than a stage, and has started since the view before.
// No reservation binds a replica. If it takes the reserved place, the tasks that left that place free are not to blame.
func isLaterReplica(before, v *state.View, stage *wire.Stage, k *wire.Task) bool {
	return isService(v, k) && k.Token > before.Index() && priorityOf(v, k.Job) < priorityOf(v, stage.Job)
}

// findFirstWaiting considers the stages of a pool that lack tasks and could ever work when they had their turn. It returns those that
// may have been the first of them.
func findFirstWaiting(before, v *state.View, pool string, linesBefore, lines lineRecords) []*wire.Stage {
	var waiting []*wire.Stage
	for _, j := range v.OpenJobs() {
		stage, _ := v.Stage(nil, j.ID, "s")
		stays := func(k *wire.Task) bool {
			return k.Job == j.ID || (isService(v, k) && !isLaterReplica(before, v, stage, k))
		}
		lacking := countLacking(v, stage)
		if j.Pool == pool && lacking > 0 && countRoom(v, stage, stays) >= lacking {
			waiting = append(waiting, stage)
		}
	}
	return slices.DeleteFunc(slices.Clone(waiting), func(later *wire.Stage) bool {
		return slices.ContainsFunc(waiting, func(earlier *wire.Stage) bool {
			return linesBefore.precedes(before, earlier, later) && lines.precedes(v, earlier, later)
		})
	})
}

// competesWithGrowth reports whether another stage that is not below the waiting stage may have claimed room for further tasks:
// a GPU, or the place of a recalled task. The waiting stage then cannot count on that room.
func (s *simulation) competesWithGrowth(waiting *wire.Stage) bool {
	v := s.Store.Read()
	hasRecalled := slices.ContainsFunc(s.Running(), func(k *wire.Task) bool { return k.Recalled != "" })
	return slices.ContainsFunc(v.OpenJobs(), func(j *wire.Job) bool {
		stage := s.stageOf(j.ID)
		hasPending := len(slices.Collect(v.Pending(j.ID, stage.Name))) > 0
		isGrowing := hasPending && countLacking(v, stage) == 0 && j.Priority >= priorityOf(v, waiting.Job)
		return isGrowing && j.Pool == poolOf(v, waiting.Job) && (hasRecalled || (stage.GPU > 0 && waiting.GPU > 0))
	})
}

// checkPriorities checks the second invariant for the tasks that have started since the view before. If the first waiting stage fits
// once the tasks of lower priority have ended, a new task of lower priority neither takes a free place from it nor adds to its wait.
func (s *simulation) checkPriorities(before *state.View, pool string, linesBefore, lines lineRecords) {
	var intrusions []string
	for _, waiting := range findFirstWaiting(before, s.Store.Read(), pool, linesBefore, lines) {
		intrusion := s.describeIntrusion(before, waiting)
		if intrusion == "" {
			return
		}
		intrusions = append(intrusions, intrusion)
	}
	if len(intrusions) > 0 {
		s.fail("%s", strings.Join(intrusions, "; "))
	}
}

// describeIntrusion says how a new task of lower priority has harmed a waiting stage, or returns "".
func (s *simulation) describeIntrusion(before *state.View, waiting *wire.Stage) string {
	if s.competesWithGrowth(waiting) {
		return ""
	}
	v := s.Store.Read()
	lacking := countLacking(v, waiting)
	isLower := func(k *wire.Task) bool { return priorityOf(v, k.Job) < priorityOf(v, waiting.Job) && !isService(v, k) }
	isIntruder := func(k *wire.Task) bool { return isLower(k) && k.Token > before.Index() }
	countPlaces := func(stays func(*wire.Task) bool) int {
		return countRoom(v, waiting, func(k *wire.Task) bool { return stays(k) && !isLaterReplica(before, v, waiting, k) })
	}
	if countPlaces(func(k *wire.Task) bool { return !isLower(k) }) < lacking {
		return ""
	}

	if countPlaces(func(k *wire.Task) bool { return !isLower(k) || isIntruder(k) }) < lacking {
		return "job " + waiting.Job + " must now wait for a new task of lower priority"
	}
	placesNow := countPlaces(func(*wire.Task) bool { return true })
	placesBefore := countPlaces(func(k *wire.Task) bool { return !isIntruder(k) })
	if placesNow < min(placesBefore, lacking) {
		return "a new task of lower priority has taken a free place from job " + waiting.Job
	}
	return ""
}

// checkReasons checks the third invariant: every stage that cannot advance has a true reason.
func (s *simulation) checkReasons() {
	v := s.Store.Read()
	for _, j := range v.OpenJobs() {
		stage := s.stageOf(j.ID)
		isServing := stage.Run == jobfile.Service && stage.Status == wire.Running
		if countLacking(v, stage) == 0 || isServing {
			continue
		}
		if problem := s.findUntruth(v, j, stage); problem != "" {
			s.fail("job %s waits, but %s", j.ID, problem)
		}
	}
}

// findUntruth describes what is wrong with the view of a waiting stage, or returns "".
func (s *simulation) findUntruth(v *state.View, j *wire.Job, stage *wire.Stage) string {
	view := jobview.WithHeldBack(v, nil, j, jobview.AllStages, s.Queue.HeldBack[j.ID])
	shown := view.Stages[0]
	running := slices.Collect(v.RunningTasks(j.ID, stage.Name))
	isUnused := func(node string) bool {
		return !slices.ContainsFunc(running, func(k *wire.Task) bool { return k.Node == node })
	}
	lacking := countLacking(v, stage)
	minimum := len(running) + lacking
	isPaused := slices.ContainsFunc(shown.TaskList, func(k wire.Task) bool { return k.Pause > s.Now })
	fitsNow := countRoom(v, stage, func(*wire.Task) bool { return true }) >= lacking
	fitsAlone := countRoom(v, stage, func(*wire.Task) bool { return false }) >= minimum
	saysTooLarge := strings.Contains(shown.Reason, "can hold only") || strings.Contains(shown.Reason, "needs about")
	saysLack := saysTooLarge || strings.Contains(shown.Reason, "no worker")
	saysOccupant := strings.Contains(view.Reason, " runs on worker ")
	saysMinimum := strings.Contains(shown.Reason, fmt.Sprintf("%d of its minimum of %d", len(running), minimum))
	saysReserved := strings.Contains(shown.Reason, "reserved for")

	switch {
	case shown.Status != wire.Pending, shown.Reason == "", view.Reason == "":
		return fmt.Sprintf("its stage is %s with the reason %q, and the job's reason is %q", shown.Status, shown.Reason, view.Reason)
	case len(v.Waiting(j.ID)) != 1:
		return "no alert would report it"
	case stage.Run == jobfile.Elastic && slices.ContainsFunc(shown.Workers, isUnused):
		return fmt.Sprintf("it lists the workers %v", shown.Workers)
	case saysLack == fitsAlone:
		return fmt.Sprintf("it fits on idle workers: %t, and its reason is %q", fitsAlone, shown.Reason)
	case fitsAlone && !fitsNow && !saysOccupant:
		return fmt.Sprintf("its reason %q names no job that is in its way", view.Reason)
	case minimum > 1 && !saysMinimum:
		return fmt.Sprintf("its reason %q does not say that it has %d of %d tasks", shown.Reason, len(running), minimum)
	case !isPaused && fitsNow != saysReserved:
		return fmt.Sprintf("the free resources suffice: %t, and the reason is %q", fitsNow, shown.Reason)
	}
	return ""
}
