package job

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// serveJobs responds like a coordinator with a job for each status, whose ID is that status. Its list ignores all parameters.
func serveJobs(w http.ResponseWriter, r *http.Request) {
	id := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, "/v1/jobs/"), "/stop")
	var body any = wire.JobView{Job: wire.Job{ID: id, Status: wire.Status(id)}}
	w.Header().Set("Content-Type", "application/json")
	switch id {
	case "/v1/jobs":
		body = []wire.JobView{{Job: wire.Job{ID: "done", Owner: "ann"}}}
	case "run":
		body = wire.JobView{Job: wire.Job{ID: "running"}}
	case "missing":
		w.WriteHeader(http.StatusNotFound)
		body = wire.Error{Code: wire.CodeNotFound, Message: "no such job"}
	}
	if err := json.NewEncoder(w).Encode(body); err != nil {
		panic(err)
	}
}

// commandOutcome is what a job command has printed as JSON, reported and returned.
type commandOutcome struct {
	Printed  []string // IDs
	Reported []int    // exit codes
	Code     int
}

func runJobCommand(t *testing.T, line string) (got commandOutcome) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(serveJobs))
	defer server.Close()
	var out strings.Builder
	s := &session.Session{Out: &session.Sink{W: &out}, Err: &session.Sink{W: t.Output()}}
	s.ReportError = func(err error) { got.Reported = append(got.Reported, exitcode.ClassOf(err)) }
	app := cli.App{Commands: Command(s).Subcommands, HideHelp: true}
	verb, args, _ := strings.Cut(line, " ")
	if err := app.RunContext(t.Context(), strings.Fields("job "+verb+" -o json --addr "+server.URL+" "+args)); err != nil {
		got.Code = exitcode.ClassOf(err)
	}
	for _, c := range s.Clients {
		c.Close()
	}
	for printed := range strings.Lines(out.String()) {
		var j wire.Job
		if json.Unmarshal([]byte(printed), &j) == nil {
			got.Printed = append(got.Printed, j.ID)
		}
	}
	return got
}

func TestJobCommands_ActOnEachJob(t *testing.T) {
	t.Parallel()
	const (
		failed   = exitcode.JobFailed
		missing  = exitcode.NotFound
		timedOut = exitcode.Wait
	)
	for line, want := range map[string]commandOutcome{
		"wait failed":              {Printed: []string{"failed"}, Code: failed},
		"wait done done":           {Printed: []string{"done", "done"}},
		"wait failed missing done": {Printed: []string{"failed", "done"}, Reported: []int{failed, missing}, Code: failed},
		"wait missing failed":      {Printed: []string{"failed"}, Reported: []int{missing, failed}, Code: missing},
		"wait --timeout 10ms running done failed pending": {
			Printed: []string{"done", "failed"}, Reported: []int{timedOut, failed, timedOut}, Code: timedOut,
		},
		"stop missing":                         {Code: missing},
		"stop running missing pending":         {Printed: []string{"running", "pending"}, Reported: []int{missing}, Code: missing},
		"stop --reason wrong run pending":      {Printed: []string{"pending"}, Reported: []int{exitcode.Usage}, Code: exitcode.Usage},
		"stop --reason wrong run":              {Printed: []string{"running"}},
		"stop --check-index 7 running":         {Printed: []string{"running"}},
		"stop --check-index 7 running pending": {Code: exitcode.Usage},
	} {
		t.Run(line, func(t *testing.T) {
			if diff := cmp.Diff(want, runJobCommand(t, line)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestJobList_FailsIfCoordinatorIgnoresOwner(t *testing.T) {
	t.Parallel()
	for owner, want := range map[string]int{"ann": 0, "bob": exitcode.Failed} {
		if got := runJobCommand(t, "list --owner "+owner).Code; got != want {
			t.Errorf("owner %s: exit code = %d, want %d", owner, got, want)
		}
	}
}

func TestForEachJob_EndsAtInterrupt(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	calls := 0
	p := program{Session: &session.Session{ReportError: func(err error) { t.Errorf("reported %v, want no report", err) }}}
	err := p.forEachJob(ctx, []string{"a", "b"}, func(string) error {
		calls++
		interrupt()
		return ctx.Err()
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("error = %v, want %v", err, context.Canceled)
	}
	if calls != 1 {
		t.Errorf("acted on %d jobs, want 1", calls)
	}
}
