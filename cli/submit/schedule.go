package submit

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/cron"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// ScheduleHelp is the help text about job files that have a schedule.
const ScheduleHelp = `

If the job file has a schedule section, the command saves the schedule and runs the job once
immediately. An existing schedule with the same name is replaced, and the command prints the
changes. Changing another user's schedule requires --release. Overrides from --set apply only to
this run, except those of the "name" and "schedule" keys.`

// ScheduleCheckFlag returns the flag --check-index of a schedule.
func ScheduleCheckFlag() cli.Flag {
	return &cli.UintFlag{Name: "check-index", Usage: "fail unless the schedule's modify_index is still `N`"}
}

// CheckRequest returns the request with the value of --check-index.
func CheckRequest(c *cli.Context) wire.CheckRequest {
	return wire.CheckRequest{CheckIndex: uint64(c.Uint("check-index"))}
}

// AwaitStart waits until a scheduled job's run has started. It returns immediately if spec has no schedule.
func AwaitStart(ctx context.Context, p *session.Session, api *client.Client, spec jobfile.Spec, id string) error {
	if spec.Schedule.Cron == "" {
		return nil
	}
	return AwaitRun(ctx, p, api, spec.Name, id)
}

// scheduledRunID matches the ID of a schedule's run; see periodic.RunOf. The group is the schedule's name.
var scheduledRunID = regexp.MustCompile(`^(.+)-t?\d{8}T\d+Z$`)

// AwaitQueuedRun waits until a run has left its schedule's queue. It returns immediately for any other ID.
func AwaitQueuedRun(ctx context.Context, p *session.Session, api *client.Client, id string) error {
	schedule, err := FindQueuingSchedule(ctx, api, id)
	if err != nil || schedule == "" {
		return err
	}
	return AwaitRun(ctx, p, api, schedule, id)
}

// FindQueuingSchedule returns the name of the schedule whose queue holds the run with the given job ID, or "" if there is none.
func FindQueuingSchedule(ctx context.Context, api *client.Client, id string) (string, error) {
	match := scheduledRunID.FindStringSubmatch(id)
	if match == nil {
		return "", nil
	}
	s, err := api.Schedule(ctx, match[1])
	if session.IsNotFound(err) { // a job outlives its schedule
		return "", nil
	}
	if err != nil || !isQueued(&s.Schedule, id) {
		return "", err
	}
	return s.Name, nil
}

// isQueued reports whether the run with the given job ID is in a schedule's queue.
func isQueued(s *wire.Schedule, id string) bool {
	stamp, isTriggered := strings.CutPrefix(strings.TrimPrefix(id, s.Name+"-"), "t")
	return slices.ContainsFunc(s.Waiting, func(f wire.Firing) bool {
		return cron.Stamp(f.At) == stamp && (f.By == wire.ByTrigger) == isTriggered
	})
}

// AwaitRun waits until a triggered run has started.
func AwaitRun(ctx context.Context, p *session.Session, api *client.Client, name, id string) error {
	for told := false; ; {
		_, _, err := api.Job(ctx, id, 0, 0)
		if !session.IsNotFound(err) {
			return err
		}
		s, err := api.Schedule(ctx, name)
		if err != nil {
			return err
		}
		if !told {
			p.Inform("waiting: %s is still running", s.Run)
			told = true
		}
		if !isQueued(&s.Schedule, id) && !slices.ContainsFunc(s.Runs, func(f wire.Firing) bool { return f.Job == id }) {
			return &exitcode.Error{Code: exitcode.Conflict, Text: fmt.Sprintf("job %s was not started; see cohort schedule show %s", id, name)}
		}
		if !sleep.For(ctx, session.FollowEvery) {
			return ctx.Err()
		}
	}
}
