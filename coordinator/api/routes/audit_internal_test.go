package routes

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/service/route"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// oneLineLog is a job log with a single line.
type oneLineLog struct {
	Logs
	text string
}

func (l oneLineLog) Read(context.Context, string, uint64, time.Duration) (wire.LogsReply, error) {
	return wire.LogsReply{Lines: []wire.LogLine{{Task: "nightly-1/s/0", Time: 1, Text: l.text}}}, nil
}

// auditedAPI returns an API with the job nightly-1, and with tokens whose secrets are "viewer" and "operator".
func auditedAPI(t *testing.T, logLine string) *api {
	t.Helper()
	s := state.New()
	apply := func(n wire.Number, body any) {
		env, err := state.Envelope(n, body, "test", "")
		if err != nil {
			t.Fatal(err)
		}
		if out := s.Apply(s.Read().Index()+1, env); out.Code != wire.OK {
			t.Fatal(out.Error)
		}
	}
	apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	stages := []wire.Stage{{Name: "s", Kind: stagekind.Exec, Tasks: 1}}
	apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "nightly-1", Name: "nightly"}, Stages: stages})
	for _, role := range []string{"viewer", "operator"} {
		apply(wire.CmdPutToken, wire.PutToken{Token: wire.Token{ID: role, Name: role, Role: wire.Access(role), Hash: access.HashSecret(role)}})
	}
	logger := slog.New(slog.DiscardHandler)
	trail, err := audit.Open(audit.Config{Dir: t.TempDir(), Logger: logger, Key: func() []byte { return []byte("key") }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = trail.Close() })
	deps := Deps{State: s, Consensus: leading{}, Logger: logger, Audit: trail, PlainAPI: true, Logs: oneLineLog{text: logLine}}
	a := &api{Deps: deps.withDefaults(), mux: http.NewServeMux(), routes: map[string]route.Route{}}
	for _, rt := range newAPI(deps).routes {
		rt.Leader = false
		a.register(rt)
	}
	return a
}

func TestAudit_RecordsRefusalsDownloadsAndPrivateLogs(t *testing.T) {
	t.Parallel()
	const printed = wire.StdoutPrefix + "a row"
	for _, tc := range []struct{ name, caller, path, logLine, want string }{
		{name: "refused student", caller: "viewer", path: "/v1/features/f/students/ada", want: `viewer 403 on "", 1 students`},
		{name: "refused blob", caller: "viewer", path: "/v1/blobs/abc", want: `viewer 403 on "abc", 0 students`},
		{name: "other refusal", caller: "viewer", path: "/v1/tokens", want: `viewer 403 on "", 0 students`},
		{name: "no token", path: "/v1/blobs/abc"},
		{name: "other error", caller: "viewer", path: "/v1/jobs/unknown"},
		{name: "download", caller: "operator", path: "/v1/datasets/abc/answers", want: `operator 404 on "abc", 0 students`},
		{
			name: "private log", caller: "operator", path: "/v1/jobs/nightly/logs", logLine: printed,
			want: `operator 200 on "nightly-1", 0 students`,
		},
		{name: "public log", caller: "operator", path: "/v1/jobs/nightly/logs", logLine: "started"},
		{name: "hidden log", caller: "viewer", path: "/v1/jobs/nightly/logs", logLine: printed},
	} {
		t.Run(tc.name, func(t *testing.T) {
			a := auditedAPI(t, tc.logLine)
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, tc.path, nil)
			if tc.caller != "" {
				r.Header.Set("Authorization", "Bearer "+tc.caller)
			}
			a.mux.ServeHTTP(httptest.NewRecorder(), r)
			page, err := a.Audit.Read(t.Context(), audit.Query{Limit: 10})
			if err != nil {
				t.Fatal(err)
			}
			var got strings.Builder
			for _, text := range page.Lines {
				var l wire.AuditLine
				if err := json.Unmarshal(text, &l); err != nil {
					t.Fatal(err)
				}
				fmt.Fprintf(&got, "%s %s on %q, %d students", l.Who, l.Result, l.On, len(l.Students))
			}
			if got.String() != tc.want {
				t.Errorf("audit trail = %q, want %q", got.String(), tc.want)
			}
		})
	}
}
