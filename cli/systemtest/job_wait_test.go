package systemtest

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestJobWait_WaitsForAQueuedRun(t *testing.T) {
	t.Parallel()
	const id = "my-test-t19700101T0001Z"
	missing := &wire.Error{Code: wire.CodeNotFound, Message: "no job"}
	done := wire.Job{ID: id, Status: wire.Done}
	queued := wire.Schedule{Name: "my-test", Run: "earlier", Waiting: []wire.Firing{{At: 60_000, By: wire.ByTrigger}}}
	other := wire.Schedule{Name: "my-test", Waiting: []wire.Firing{{At: 60_000, By: wire.ByCron}}}
	for name, c := range map[string]struct {
		jobs, schedules []any
		wantCode        int
		want            string
	}{
		"started":          {jobs: []any{missing, done}, schedules: []any{queued}, want: "earlier is still running"},
		"skipped":          {jobs: []any{missing}, schedules: []any{queued, other}, wantCode: 5, want: "was not started"},
		"never queued":     {jobs: []any{missing}, schedules: []any{other}, wantCode: 4, want: "no job"},
		"deleted schedule": {jobs: []any{done}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, url := newFake(t, map[string][]any{"GET /v1/jobs/" + id: c.jobs, "GET /v1/schedules/my-test": c.schedules})
			cohort(t, "", nil, "job", "wait", id, "--addr", url).expect(t, c.wantCode, c.want)
		})
	}
}
