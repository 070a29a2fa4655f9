package routes

import (
	"net/http"
	"time"

	"cohort/coordinator/cron"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/periodic"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// maxParallel is the maximum number of concurrent runs in a backfill.
const maxParallel = 100

func (a *api) startBackfill(r *http.Request, q wire.BackfillRequest) (wire.SubmitReply, error) {
	b, _, err := a.newBackfill(r, q)
	if err != nil {
		return wire.SubmitReply{}, err
	}
	return a.proposeForID(r, wire.CmdPutBackfill, wire.PutBackfill{Backfill: b})
}

// planBackfill returns what a backfill would run, without starting it.
func (a *api) planBackfill(r *http.Request, q wire.BackfillRequest) (wire.BackfillPlan, error) {
	b, times, err := a.newBackfill(r, q)
	if err != nil {
		return wire.BackfillPlan{}, err
	}
	return wire.BackfillPlan{
		From: b.From, To: b.To, Total: b.Total, First: times[0], Last: times[len(times)-1], Parallel: b.Parallel, Priority: b.Priority,
	}, nil
}

// newBackfill returns the backfill that a request describes, and the scheduled times of its runs. On success, times is
// not empty.
func (a *api) newBackfill(r *http.Request, q wire.BackfillRequest) (b wire.Backfill, times []int64, err error) {
	s, err := a.findSchedule(r)
	if err != nil {
		return b, nil, err
	}
	b = wire.Backfill{
		Schedule: s.Name, Kind: s.Kind, Priority: periodic.BackfillPriority(s.Priority), Spec: s.Spec, SpecHash: s.SpecHash,
		Cron: s.When.Cron, Zone: s.When.Zone, Parallel: q.Parallel, StopOnFailure: q.StopOnFailure, Pool: s.Pool,
	}
	if q.Priority != nil {
		b.Priority = *q.Priority
	}
	if q.Parallel < 1 || q.Parallel > maxParallel {
		return b, nil, service.Invalid("\"parallel\" is %d, but must be between 1 and %d", q.Parallel, maxParallel)
	}
	if b.Priority < -100 || b.Priority > 100 {
		return b, nil, service.Invalid("priority must be between -100 and 100, got %d", b.Priority)
	}
	if times, err = fillRange(&b, q, s.When); err != nil {
		return b, nil, err
	}
	view := a.State.Read()
	if _, err := expand.Submit(b.Spec, expand.Run{At: b.Next, Backfill: true, Level: view.Level(), State: view}); err != nil {
		return b, nil, service.Invalid("the runs of the backfill cannot start: %v", err)
	}
	return b, times, nil
}

// fillRange sets a backfill's range, and returns the scheduled times within it.
func fillRange(b *wire.Backfill, q wire.BackfillRequest, when jobfile.ScheduleSpec) (times []int64, err error) {
	zone, err := cron.Zone(when.Zone)
	if err != nil {
		return nil, service.Invalid("schedule: %v", err)
	}
	if b.From, err = cron.Moment(q.From, zone); err != nil {
		return nil, service.Invalid("from: %v", err)
	}
	if q.To == "" { // a client's clock may be ahead
		q.To = time.Now().In(zone).Format(time.RFC3339)
	}
	if b.To, err = cron.Moment(q.To, zone); err != nil {
		return nil, service.Invalid("to: %v", err)
	}
	if b.From >= b.To {
		return nil, service.Invalid("the range is empty: \"to\" (%s) must be later than \"from\" (%s)", q.To, q.From)
	}
	if b.To > time.Now().UnixMilli() {
		return nil, service.Invalid("the end of the range (\"to\": %s) is in the future: a backfill can only cover the past", q.To)
	}
	line, err := when.Line()
	if err != nil {
		return nil, service.Invalid("schedule: %v", err)
	}
	times = line.Between(b.From, b.To, periodic.MaxBackfillRuns+1)
	switch {
	case len(times) == 0:
		return nil, service.Invalid("the schedule has no runs at or after %s and before %s", q.From, q.To)
	case len(times) > periodic.MaxBackfillRuns:
		return nil, service.Invalid("the schedule has more than %d runs from %s to %s: choose a shorter range",
			periodic.MaxBackfillRuns, q.From, q.To)
	}
	b.Total = len(times)
	b.Next = times[0]
	return times, nil
}

func (a *api) stopBackfill(r *http.Request, q wire.StopRequest) (wire.SubmitReply, error) {
	id := r.PathValue("id")
	if b, ok := a.State.Read().Backfill(nil, id); !ok || b.Schedule != r.PathValue("name") {
		return wire.SubmitReply{}, notFound("backfill", id)
	}
	return a.proposeForID(r, wire.CmdStopBackfill, wire.StopBackfill{ID: id, Reason: stopReason(r, q.Reason), CheckIndex: q.CheckIndex})
}
