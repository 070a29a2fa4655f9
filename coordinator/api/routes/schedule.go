package routes

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

func (a *api) serveSchedules() {
	a.handleOnLeader("GET /v1/schedules", a.listSchedules)
	a.handleOnLeader("POST /v1/schedules", a.putSchedule)
	a.handleOnLeader("GET /v1/schedules/{name}", a.getSchedule)
	a.handleOnLeader("POST /v1/schedules/{name}/pause", a.pauseSchedule(true))
	a.handleOnLeader("POST /v1/schedules/{name}/resume", a.pauseSchedule(false))
	a.handleOnLeader("POST /v1/schedules/{name}/delete", a.deleteSchedule)
	a.handleOnLeader("POST /v1/schedules/{name}/trigger", a.triggerSchedule)
	a.handleOnLeader("POST /v1/schedules/{name}/backfill", a.startBackfill)
	a.handleOnLeader("POST /v1/schedules/{name}/backfill/plan", a.planBackfill)
	a.handleOnLeader("POST /v1/schedules/{name}/backfill/{id}/stop", a.stopBackfill)
}

func invalidRequest(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

func (a *api) listSchedules(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		views := []wire.ScheduleView{}
		for _, s := range v.Schedules(on) {
			views = append(views, scheduleView(v, on, s))
		}
		return views, nil
	})
}

func (a *api) getSchedule(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		s, ok := v.Schedule(on, name)
		if !ok {
			return nil, notFound("schedule", name)
		}
		return scheduleView(v, on, s), nil
	})
}

// scheduleView adds the next firings and, for backfills that start nothing now, the job that they wait for.
func scheduleView(v *state.View, on *state.Watch, s *wire.Schedule) wire.ScheduleView {
	view := state.ScheduleView(v, on, s)
	view.Upcoming = upcomingFirings(s)
	for k := range view.Backfills {
		b := &view.Backfills[k]
		if b.Status.Final() || b.Left == 0 || b.Running >= b.Parallel {
			continue
		}
		if j := placement.HeldBack(v, &b.Backfill); j != nil {
			b.Reason = "starts no runs while higher-priority job " + j.ID + " waits for a worker"
		}
	}
	return view
}

// mostUpcoming is how many of the next firings a schedule's view has.
const mostUpcoming = 5

// upcomingFirings returns the next firings; a paused schedule has none.
func upcomingFirings(s *wire.Schedule) []int64 {
	line, err := s.When.Line()
	if err != nil || s.Paused || s.Next == 0 {
		return []int64{}
	}
	return line.Between(s.Next, math.MaxInt64, mostUpcoming)
}

// putSchedule checks a job file like a submit, and stores it with its schedule.
func (a *api) putSchedule(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.ScheduleRequest](r)
	if err != nil {
		return err
	}
	run, err := a.runNow()
	if err != nil {
		return err
	}
	submission, err := a.expandJobFile(r.Context(), q.Spec, run)
	if err != nil {
		return err
	}
	spec := submission.Spec
	if spec.Schedule.Cron == "" {
		return invalidRequest("job file: schedule is missing")
	}
	s := wire.Schedule{
		Name: spec.Name, Kind: spec.Kind, Priority: spec.Priority, Spec: q.Spec, SpecHash: hashText(q.Spec), When: spec.Schedule.Filled(),
	}
	if s.Next, err = a.nextFiring(s.Name, s.When); err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdPutSchedule, wire.PutSchedule{Schedule: s, CheckIndex: q.CheckIndex})
}

func hashText(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// nextFiring returns the first firing after now, and after all that have been recorded: the
// clock of another leader may have been ahead.
func (a *api) nextFiring(name string, when jobfile.ScheduleSpec) (int64, error) {
	line, err := when.Line()
	if err != nil {
		return 0, invalidRequest("schedule: %v", err)
	}
	after := a.Now().UnixMilli()
	if old, ok := a.State.Read().Schedule(nil, name); ok {
		after = max(after, old.Last)
	}
	return line.Next(after), nil
}

// proposeForID commits a command and answers with the id of the record that it changed.
func (a *api) proposeForID(w http.ResponseWriter, r *http.Request, n wire.Number, command any) error {
	out, err := a.propose(r, n, command)
	if err != nil {
		return err
	}
	return writeAnswer(w, out.Index, wire.SubmitReply{ID: out.ID, Index: out.Index})
}

// findSchedule returns the schedule in a request's path.
func (a *api) findSchedule(r *http.Request) (*wire.Schedule, error) {
	name := r.PathValue("name")
	s, ok := a.State.Read().Schedule(nil, name)
	if !ok {
		return nil, notFound("schedule", name)
	}
	return s, nil
}

func (a *api) pauseSchedule(paused bool) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		q, err := service.ReadJSON[wire.CheckRequest](r)
		if err != nil {
			return err
		}
		s, err := a.findSchedule(r)
		if err != nil {
			return err
		}
		c := wire.SetSchedule{Name: s.Name, Paused: paused, CheckIndex: q.CheckIndex}
		if !paused {
			if c.Next, err = a.nextFiring(s.Name, s.When); err != nil {
				return err
			}
		}
		return a.proposeForID(w, r, wire.CmdSetSchedule, c)
	}
}

func (a *api) deleteSchedule(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.CheckRequest](r)
	if err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdDeleteSchedule, wire.DeleteSchedule{Name: r.PathValue("name"), CheckIndex: q.CheckIndex})
}

// triggerSchedule runs a schedule's job now, or lets it wait for the run before.
func (a *api) triggerSchedule(w http.ResponseWriter, r *http.Request) error {
	s, err := a.findSchedule(r)
	if err != nil {
		return err
	}
	c := wire.TriggerSchedule{Schedule: s.Name, At: a.Now().UnixMilli()}
	if c.Job, c.Stages, err = placement.RunOf(s, wire.Firing{At: c.At, By: wire.ByTrigger}, a.State.Read().Level()); err != nil {
		return invalidRequest("%v", err)
	}
	out, err := a.propose(r, wire.CmdTriggerSchedule, c)
	if err != nil {
		return err
	}
	_, started := a.State.Read().Job(nil, out.ID)
	return writeAnswer(w, out.Index, wire.TriggerReply{ID: out.ID, Waiting: !started, Index: out.Index})
}
