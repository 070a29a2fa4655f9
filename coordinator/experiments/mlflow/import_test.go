package mlflow_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/experiments/mlflow/importer"
	"cohort/coordinator/wire"
)

const artifactsCall = " /api/2.0/mlflow-artifacts/artifacts"

// interceptor may respond in place of a server, and reports whether it did.
type interceptor func(w http.ResponseWriter, r *http.Request) bool

// listen serves the cluster over HTTP, treating every caller as having the given role.
func (c *cluster) listen(role string, intercept interceptor) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if intercept == nil || !intercept(w, r) {
			id := access.Identity{Name: "ann", Role: wire.AccessViewer}
			if role == "operator" {
				id.Role = wire.AccessOperator
			}
			c.mux.ServeHTTP(w, r.WithContext(access.With(r.Context(), id)))
		}
	}))
}

// migration imports one cluster into another.
type migration struct {
	t                   *testing.T
	from, to            *cluster
	run, deleted, model string // IDs in the source cluster
	config              importer.Config
	role                string
	env                 map[string]string
	onSource, onCluster interceptor
}

func newMigration(t *testing.T) *migration {
	t.Helper()
	m := &migration{t: t, from: newCluster(t), to: newCluster(t), role: "operator"}
	m.from.clock.Store(1e6)
	m.to.clock.Store(1e9)
	m.from.expect("POST experiments/create", `{"name": "first", "tags": [{"key": "team", "value": "a"}]}`, "200")
	m.from.expect("POST experiments/create", `{"name": "second"}`, "200")
	m.run = m.from.create("runs/create", `{"experiment_id": "1", "start_time": 5, "user_id": "bo", "run_name": "kept"}`)
	m.deleted = m.from.create("runs/create", `{"experiment_id": "0", "start_time": 6}`)
	m.model = m.from.create("logged-models", `{"experiment_id": "1", "name": "model", "source_run_id": "`+m.run+`"}`)
	var points []string
	for k := range 1000 {
		points = append(points, fmt.Sprintf(`{"key": "loss", "value": %d.5, "timestamp": %d, "step": %d}`, k, 10+k, k))
	}
	m.on(m.from, [][3]string{
		{"POST runs/log-batch", `{"run_id": "RUN", "params": [{"key": "depth", "value": "3"}], "metrics": [` + strings.Join(points, ",") + `]}`, "200"},
		{"POST runs/log-metric", `{"run_id": "RUN", "key": "auc", "value": "NaN", "timestamp": 7, "model_id": "M-ID", "dataset_name": "d"}`, "200"},
		{"POST runs/log-inputs", `{"run_id": "RUN", "datasets": [{"dataset": {"name": "d", "digest": "abcdef012345"}}]}`, "200"},
		{"POST runs/outputs", `{"run_id": "RUN", "models": [{"model_id": "M-ID", "step": 2}]}`, "200"},
		{"POST runs/update", `{"run_id": "RUN", "status": "FINISHED", "end_time": 2000}`, "200"},
		{"POST runs/log-metric", `{"run_id": "GONE", "key": "auc", "value": 1, "timestamp": 7}`, "200"},
		{"POST runs/delete", `{"run_id": "GONE"}`, "200"},
		{"PATCH logged-models/M-ID", `{"status": "LOGGED_MODEL_READY"}`, "200"},
		{"PUT" + artifactsCall + "/1/RUN/artifacts/plots/a%20%25+%3F.txt", "plot", "200"},
		{"PUT" + artifactsCall + "/1/RUN/artifacts/empty", "", "200"},
		{"PUT" + artifactsCall + "/1/models/M-ID/artifacts/MLmodel", "flavors", "200"},
		{"POST registered-models/create", `{"name": "tree", "description": "d", "tags": [{"key": "k", "value": "v"}]}`, "200"},
		{"POST model-versions/create", `{"name": "tree", "source": "models:/M-ID", "description": "one"}`, "200"},
		{"POST model-versions/create", `{"name": "tree", "source": "s3://bucket/m"}`, "200"},
		{"POST model-versions/create", `{"name": "tree", "source": "runs:/RUN/plots", "run_id": "RUN"}`, "200"},
		{"DELETE model-versions/delete", `{"name": "tree", "version": "2"}`, "200"},
		{"POST model-versions/transition-stage", `{"name": "tree", "version": "1", "stage": "Production"}`, "200"},
		{"POST registered-models/alias", `{"name": "tree", "version": "3", "alias": "champion"}`, "200"},
	})
	return m
}

func (m *migration) names() []string {
	return []string{"RUN", m.run, "GONE", m.deleted, "M-ID", m.model}
}

func (m *migration) on(c *cluster, calls [][3]string) {
	m.t.Helper()
	c.expectAll(calls, m.names()...)
}

func (m *migration) try(ctx context.Context) (importer.Summary, error) {
	from, to := m.from.listen("viewer", m.onSource), m.to.listen(m.role, m.onCluster)
	defer from.Close()
	defer to.Close()
	source, err := importer.NewSource(from.URL, m.env)
	if err != nil {
		m.t.Fatal(err)
	}
	defer source.Close()
	api := client.New([]string{to.URL}, client.Options{Patience: time.Nanosecond})
	defer api.Close()
	config := m.config
	config.Source, config.Cluster, config.Backoff, config.Parallel = source, api, time.Microsecond, 2
	return importer.New(config).Run(ctx)
}

// expect runs an import, and checks that exactly the given items fail.
func (m *migration) expect(failures ...string) importer.Summary {
	m.t.Helper()
	summary, err := m.try(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	var got []string
	for _, f := range summary.Failures {
		got = append(got, strings.NewReplacer(m.run, "RUN", m.deleted, "GONE", m.model, "M-ID").Replace(f.Item))
	}
	if diff := cmp.Diff(failures, got); diff != "" {
		m.t.Errorf("failures (-want +got):\n%s\n%v", diff, summary.Failures)
	}
	return summary
}

var lastLogged = regexp.MustCompile(`,"last_logged_time":\d+`)

// expectEqual compares what a client reads from both clusters.
func (m *migration) expectEqual() {
	m.t.Helper()
	fill := strings.NewReplacer(m.names()...).Replace
	for _, call := range [][2]string{
		{"POST experiments/search", `{"view_type": "ALL"}`},
		{"POST runs/search", `{"experiment_ids": ["0", "1", "2"], "run_view_type": "ALL"}`},
		{"POST logged-models/search", `{"experiment_ids": ["1"]}`},
		{"GET metrics/get-history?run_id=RUN&metric_key=loss"},
		{"GET metrics/get-history?run_id=RUN&metric_key=auc"},
		{"GET metrics/get-history?run_id=GONE&metric_key=auc"},
		{"GET artifacts/list?run_id=RUN"},
		{"GET" + artifactsCall + "/1/RUN/artifacts/plots/a%20%25+%3F.txt"},
		{"GET" + artifactsCall + "/1/models/M-ID/artifacts/MLmodel"},
		{"GET registered-models/search"},
		{"GET model-versions/search"},
		{"GET model-versions/get-download-uri?name=tree&version=1"},
		{"GET model-versions/get-download-uri?name=tree&version=3"},
	} {
		read := func(c *cluster) string {
			return lastLogged.ReplaceAllString(c.expect(fill(call[0]), call[1], "200"), "")
		}
		if diff := cmp.Diff(read(m.from), read(m.to)); diff != "" {
			m.t.Errorf("%s (-source +cohort):\n%s", call[0], diff)
		}
	}
}

func TestImport_CopiesEverythingOnce(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	if s := m.expect(); s.Runs.Copied != 2 || s.Artifacts.Copied != 3 || s.Versions.Copied != 2 || s.Points != 1003 {
		t.Errorf("got %+v, want 2 runs, 3 artifacts, 2 versions and 1003 points", s)
	}
	m.expectEqual()
	m.to.expectForEver(nil) // restart the leader, so that it reloads the imported records from the journal's segments
	m.expectEqual()
	before := m.to.core.State.Read().Index()
	if s := m.expect(); s.Bytes != 0 || m.to.core.State.Read().Index() != before {
		t.Errorf("the second import wrote something: %+v", s)
	}
	m.on(m.to, [][3]string{
		{"POST experiments/create", `{"name": "new"}`, `200 "3"`},
		{"POST model-versions/create", `{"name": "tree", "source": "s3://bucket/m"}`, `200 "version":"4"`},
	})
}

func TestImport_ResumesAfterEveryRequest(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	for limit, finished := int64(1), false; !finished; limit++ {
		m.to.resign()
		m.to = newCluster(t)
		ctx, cancel := context.WithCancel(t.Context())
		var requests atomic.Int64
		m.onCluster = func(http.ResponseWriter, *http.Request) bool {
			if requests.Add(1) == limit {
				cancel()
			}
			return false
		}
		summary, err := m.try(ctx)
		cancel()
		if err == nil && !summary.Finished || limit == 2 && summary.Finished {
			t.Errorf("interrupted at request %d: got finished = %t with the error %v", limit, summary.Finished, err)
		}
		finished, m.onCluster = err == nil, nil
		m.expect()
		m.expectEqual()
	}
}

func TestImport_ResumesAfterTheSourceDies(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	for limit, died := int64(1), true; died; limit++ {
		m.to.resign()
		m.to = newCluster(t)
		var requests atomic.Int64
		m.onSource = func(http.ResponseWriter, *http.Request) bool {
			if requests.Add(1) >= limit {
				panic(http.ErrAbortHandler) // drops the connection
			}
			return false
		}
		summary, err := m.try(t.Context())
		died, m.onSource = requests.Load() >= limit, nil
		if died != (err != nil) || died == summary.Finished {
			t.Errorf("source fails from request %d of %d: got finished = %t with the error %v", limit, requests.Load(), summary.Finished, err)
		}
		m.expect()
		m.expectEqual()
	}
}

func TestImport_CopiesChangesAndKeepsEditsInCohort(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.expect()
	edit := func(c *cluster, text string) {
		m.on(c, [][3]string{
			{"POST experiments/set-experiment-tag", `{"experiment_id": "1", "key": "team", "value": "` + text + `"}`, "200"},
			{"POST runs/set-tag", `{"run_id": "RUN", "key": "k", "value": "` + text + `"}`, "200"},
			{"PATCH logged-models/M-ID/tags", `{"tags": [{"key": "k", "value": "` + text + `"}]}`, "200"},
			{"PUT" + artifactsCall + "/1/models/M-ID/artifacts/MLmodel", text, "200"},
			{"POST registered-models/set-tag", `{"name": "tree", "key": "k", "value": "` + text + `"}`, "200"},
			{"POST model-versions/set-tag", `{"name": "tree", "version": "1", "key": "k", "value": "` + text + `"}`, "200"},
		})
	}
	edit(m.from, "x")
	m.on(m.from, [][3]string{
		{"POST runs/log-metric", `{"run_id": "RUN", "key": "loss", "value": 1, "timestamp": 5000}`, "200"},
		{"POST runs/restore", `{"run_id": "GONE"}`, "200"},
		{"POST model-versions/create", `{"name": "tree", "source": "s3://bucket/m"}`, "200"},
		{"POST registered-models/alias", `{"name": "tree", "version": "4", "alias": "champion"}`, "200"},
	})
	if s := m.expect(); s.Points != 1 {
		t.Errorf("got %d points, want only the new point", s.Points)
	}
	m.expectEqual()

	edit(m.to, "mine")
	m.expect()
	edit(m.from, "theirs")
	m.expect(`artifact "MLmodel" of logged model M-ID`, `experiment "first"`, "logged model M-ID", `registered model "tree"`, "run RUN", `version 1 of registered model "tree"`)
	m.on(m.to, [][3]string{
		{"GET runs/get?run_id=RUN", "", "200 mine"},
		{"GET" + artifactsCall + "/1/models/M-ID/artifacts/MLmodel", "", "200 mine"},
		{"GET model-versions/get?name=tree&version=1", "", "200 mine"},
	})
	m.config.Overwrite = true
	m.expect()
	m.expectEqual()
}

func TestImport_KeepsRestoredRunOfDeletedExperiment(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.expect()
	m.on(m.to, [][3]string{{"POST experiments/delete", `{"experiment_id": "1"}`, "200"}, {"POST runs/restore", `{"run_id": "RUN"}`, "200"}})
	m.expect()
	m.on(m.to, [][3]string{{"GET runs/get?run_id=RUN", "", `200 "lifecycle_stage":"active"`}})
}

func TestImport_ConflictingRunCanStillBeErased(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.expect()
	m.on(m.to, [][3]string{{"POST runs/set-tag", `{"run_id": "RUN", "key": "k", "value": "mine"}`, "200"}})
	m.on(m.from, [][3]string{{"POST runs/log-inputs", `{"run_id": "RUN", "datasets": [{"dataset": {"name": "later", "digest": "0123456789ab"}}]}`, "200"}})
	m.expect("run RUN")
	m.on(m.to, [][3]string{{"GET metrics/get-history?run_id=RUN&metric_key=loss", "", "200 999.5"}})
	if err := m.to.service.EraseRuns(t.Context(), []string{"0123456789ab" + strings.Repeat("0", 52)}); err != nil {
		t.Fatal(err)
	}
	m.on(m.to, [][3]string{{"GET runs/get?run_id=RUN", "", "404"}})
}

func TestImport_DoesNotRestoreDeletedItems(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.expect()
	m.on(m.to, [][3]string{
		{"DELETE" + artifactsCall + "/1/RUN/artifacts/empty", "", "200"},
		{"DELETE model-versions/delete", `{"name": "tree", "version": "3"}`, "200"},
	})
	m.to.expectForEver([][3]string{{"GET runs/get?run_id=" + m.deleted, "", "200 deleted"}})
	m.to.clock.Add((31 * 24 * time.Hour).Milliseconds())
	m.to.expectForEver(nil)
	m.from.expect("PUT"+artifactsCall+"/1/"+m.run+"/artifacts/empty", "changed", "200")
	if s := m.expect(); s.Runs.Skipped != 1 || s.Versions.Skipped != 1 || s.Artifacts.Skipped != 1 {
		t.Errorf("got %+v, want a skipped run, version and artifact", s)
	}
	m.on(m.to, [][3]string{
		{"GET runs/get?run_id=GONE", "", "404"},
		{"GET" + artifactsCall + "/1/RUN/artifacts/empty", "", "404"},
		{"GET model-versions/get?name=tree&version=3", "", "404"},
	})
}

func TestImport_ReportsVersionWhoseFilesWerePurged(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.on(m.from, [][3]string{{"PUT" + artifactsCall + "/1/RUN/artifacts/late/MLmodel", "flavors", "200"}})
	m.expect()
	m.on(m.to, [][3]string{{"POST runs/delete", `{"run_id": "RUN"}`, "200"}})
	m.to.clock.Add((31 * 24 * time.Hour).Milliseconds())
	m.to.expectForEver(nil)
	m.expect() // no failures, because version 3 has kept its files
	m.on(m.from, [][3]string{{"POST model-versions/create", `{"name": "tree", "source": "runs:/RUN/late", "run_id": "RUN"}`, "200"}})
	for range 2 {
		m.expect(`artifacts of version 4 of registered model "tree"`)
	}
	m.on(m.to, [][3]string{{"DELETE model-versions/delete", `{"name": "tree", "version": "4"}`, "200"}})
	m.expect()
}

func TestImport_SkipsRunsOfErasedStudents(t *testing.T) {
	t.Parallel()
	for _, importFirst := range []bool{false, true} {
		m := newMigration(t)
		if importFirst {
			m.expect()
			m.to.expect("DELETE registered-models/delete", `{"name": "tree"}`, "200")
		}
		if err := m.to.service.EraseRuns(t.Context(), []string{"abcdef012345" + strings.Repeat("0", 52)}); err != nil {
			t.Fatal(err)
		}
		if s := m.expect(); s.Runs.Skipped != 1 || s.LoggedModels.Skipped != 1 || s.Bytes != 0 {
			t.Errorf("got %+v, want a skipped run and model, and no files", s)
		}
		m.on(m.to, [][3]string{
			{"GET runs/get?run_id=RUN", "", "404"},
			{"GET logged-models/M-ID", "", "404"},
			{"GET" + artifactsCall + "?path=", "", `200 {"files":[]}`},
			{"GET model-versions/search", "", `200 {"model_versions":[]}`},
		})
	}
}

func TestImport_HandlesCollisions(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.on(m.from, [][3]string{
		{"POST experiments/create", `{"name": "shared", "tags": [{"key": "a", "value": "1"}]}`, "200"},
		{"PUT" + artifactsCall + "/loose/MLmodel", "loose", "200"},
		{"POST model-versions/create", `{"name": "tree", "source": "mlflow-artifacts:/loose"}`, "200"},
	})
	m.on(m.to, [][3]string{
		{"POST experiments/create", `{"name": "shared", "tags": [{"key": "b", "value": "2"}]}`, "200"},
		{"POST registered-models/create", `{"name": "tree"}`, "200"},
	})
	m.expect(`registered model "tree"`)
	m.config.Rename = map[string]string{"tree": "old"}
	m.expect()
	m.on(m.to, [][3]string{
		{"GET experiments/get?experiment_id=1", "", `200 [{"key":"a","value":"1"},{"key":"b","value":"2"}]`},
		{"GET experiments/get?experiment_id=2", "", "200 second"},
		{"GET experiments/get?experiment_id=3", "", "200 first"},
		{"GET model-versions/get-download-uri?name=old&version=1", "", "200 mlflow-artifacts:/3/models/M-ID/artifacts"},
		{"GET model-versions/get-download-uri?name=old&version=3", "", "200 mlflow-artifacts:/3/RUN/artifacts/plots"},
		{"GET /model-versions/get-artifact?name=old&version=4&path=MLmodel", "", "302 /imported/"},
		{"POST model-versions/create", `{"name": "old", "source": "s3://bucket/mine"}`, `200 "version":"5"`},
	})
	m.on(m.from, [][3]string{
		{"POST model-versions/create", `{"name": "tree", "source": "s3://bucket/theirs"}`, "200"},
		{"POST registered-models/alias", `{"name": "tree", "version": "5", "alias": "next"}`, "200"},
		{"POST registered-models/alias", `{"name": "tree", "version": "5", "alias": "champion"}`, "200"},
	})
	m.config.Overwrite = true
	m.expect(`version 5 of registered model "tree"`)
	m.to.expect("GET registered-models/alias?name=old&alias=next", "", "400 not found")
	m.to.expect("GET registered-models/alias?name=old&alias=champion", "", `200 "version":"3"`)
}

func TestImport_KeepsLocationsThatTheSourceCannotServe(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.from.expect("POST experiments/create", `{"name": "s3", "artifact_location": "s3://bucket/x"}`, "200")
	run := m.from.create("runs/create", `{"experiment_id": "3"}`)
	if s := m.expect("artifacts of run " + run); s.External != 1 {
		t.Errorf("got %d external locations, want 1", s.External)
	}
	m.to.expect("GET runs/get?run_id="+run, "", "200 s3://bucket/x/"+run)
	m.onSource = func(w http.ResponseWriter, r *http.Request) bool {
		body := map[string]string{"/api/2.0/mlflow/artifacts/list": `{"files": [{"path": "a", "file_size": "2"}]}`, "/get-artifact": "hi"}[r.URL.Path]
		if body != "" {
			_, _ = io.WriteString(w, body)
		}
		return body != ""
	}
	m.expect()
	m.onSource = nil
	m.expect("artifacts of run " + run)
	m.to.expect("GET runs/get?run_id="+run, "", "200 mlflow-artifacts:/3/"+run)
	m.to.expect("GET"+artifactsCall+"/3/"+run+"/artifacts/a", "", "200 hi")
}

func TestImport_RetriesAndPaginates(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	var failures atomic.Int64
	m.onSource = func(w http.ResponseWriter, r *http.Request) bool {
		if query := r.URL.Query(); query.Has("max_results") {
			query.Set("max_results", map[bool]string{true: "300", false: "1"}[query.Has("metric_key")])
			r.URL.RawQuery = query.Encode()
		}
		if !strings.HasSuffix(r.URL.Path, "/MLmodel") {
			return false
		}
		switch failures.Add(1) {
		case 1:
			w.WriteHeader(http.StatusInternalServerError)
		case 2:
			_, _ = io.WriteString(w, "fla") // send fewer bytes than the listing announced
		case 3:
			w.WriteHeader(http.StatusTooManyRequests)
		default:
			return false
		}
		return true
	}
	m.expect()
	m.expectEqual()
}

func TestImport_SendsCredentialsOnlyToSourceServer(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a redirect to another server was followed") }))
	defer other.Close()
	m.env = map[string]string{"MLFLOW_TRACKING_TOKEN": "secret"}
	m.onCluster = func(_ http.ResponseWriter, r *http.Request) bool {
		if got := r.Header.Get("Authorization"); got != "" {
			t.Errorf("the cluster got the credentials %q", got)
		}
		return false
	}
	m.onSource = func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Header.Get("Authorization") != "Bearer secret":
			w.WriteHeader(http.StatusUnauthorized)
		case strings.HasSuffix(r.URL.Path, "/empty"):
			http.Error(w, `{"message": "secret is not allowed"}`, http.StatusForbidden)
		case strings.HasSuffix(r.URL.Path, "/MLmodel"):
			http.Redirect(w, r, other.URL, http.StatusFound)
		default:
			return false
		}
		return true
	}
	if s := m.expect(`artifact "MLmodel" of logged model M-ID`, `artifact "empty" of run RUN`); strings.Contains(fmt.Sprint(s), "secret") {
		t.Errorf("the summary contains the token: %v", s)
	}
	m.env = nil
	if _, err := m.try(t.Context()); err == nil || !strings.Contains(err.Error(), "MLFLOW_TRACKING_TOKEN") {
		t.Errorf("got %v, want an error that names the variable", err)
	}
}

func TestImport_NeedsOperator(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.onSource = func(http.ResponseWriter, *http.Request) bool {
		t.Error("the source was read")
		return false
	}
	m.role = "viewer"
	if _, err := m.try(t.Context()); err == nil || !strings.Contains(err.Error(), "operator") {
		t.Errorf("got %v, want an error that names the role", err)
	}
}

func TestImport_RejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	m := newMigration(t)
	m.expect()
	own := m.to.create("runs/create", `{}`)
	const alien = "0123456789abcdef0123456789abcdef" // ID of a run whose artifact directory contains the model versions of a pipeline
	const version = `{"model": "tree", "current_stage": "Production", `
	m.on(m.to, [][3]string{
		{"POST cohort-import/record", `{}`, "400"},
		{"POST cohort-import/record", `{"run": {"id": "artifacts", "experiment": "0", "status": "FAILED"}}`, "400 ID"},
		{"POST cohort-import/record", `{"run": {"id": "RUN", "experiment": "0", "status": "LOST"}}`, "400 status"},
		{"POST cohort-import/record", `{"overwrite": true, "run": {"id": "` + own + `", "experiment": "0", "status": "FAILED"}}`, "400 RESOURCE_ALREADY_EXISTS"},
		{"POST cohort-import/points", `{"owner": "run/` + own + `"}`, "404"},
		{"PUT" + artifactsCall + "/elsewhere?import_owner=run/RUN", "", "400 not an artifact"},
		{"POST cohort-import/model-version", version + `"version": 0, "external": {"source": "s3://b/m"}}`, "400 out of range"},
		{"POST cohort-import/model-version", version + `"version": 9, "external": {"source": "models:/dkt/1"}}`, "400 Invalid model version source"},
		{"POST cohort-import/model-version", version + `"version": 9, "external": {"source": "mlflow-artifacts:/models/dkt/1"}}`, "400 pipeline"},
		{"POST cohort-import/record", `{"run": {"id": "` + alien + `", "experiment": "0", "status": "FAILED", "location": "mlflow-artifacts:/models/dkt"}}`, "200"},
		{"POST cohort-import/model-version", version + `"version": 9, "external": {"source": "runs:/` + alien + `/1"}}`, "400 pipeline"},
		{"POST cohort-import/model-version", version + `"version": 2, "external": {"source": "s3://b/m"}}`, "200 copied"}, // fills a gap in the version numbers
	})
}
