package systemtest

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

func TestJobInitCourse_DeploysTheStarterOnAnEmptyCluster(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	env := []string{"COHORT_ADDR=" + url}
	template := cohort(t, "", nil, "job", "init", "course").out
	template = strings.Replace(template, "0 3 * * *", dailyAt(0), 1)
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"job", "run", "-"}, 0, "algebra@1 was put into production"},
		{[]string{"job", "run", "-"}, 0, "algebra@1 was kept in production"},
		{[]string{"job", "status", "algebra"}, 0, "training skipped"},
		{[]string{"model", "list", "algebra"}, 0, "starter"},
		{[]string{"model", "show", "algebra"}, 0, "not trained"},
		{[]string{"model", "verify", "algebra"}, 0, "signature"},
		{[]string{"model", "items", "algebra"}, 0, "no training data"},
		{[]string{"model", "export", "algebra", "--format", "onnx", "--file", filepath.Join(t.TempDir(), "m.onnx")}, 1, "no ONNX export"},
		{[]string{"job", "init", "course", "--from", "log.csv"}, 2, "without a log"},
	} {
		o := cohort(t, template, env, c.args...)
		if text := o.out + o.err; o.code != c.code || !strings.Contains(text, c.want) {
			t.Errorf("%v: got exit code %d and %q, want %d and %q", c.args, o.code, text, c.code, c.want)
		}
	}

	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for path, want := range map[string]string{
		"?path=models/algebra/1":       `200 {"files":[{"path":"README.txt","is_dir":false}]}`,
		"/models/algebra/1/README.txt": "200 This version is the starter model",
		"/models/algebra/1/model.onnx": "404",
	} {
		if got := callMLflow(t, client, url, "GET /api/2.0/mlflow-artifacts/artifacts"+path, ""); !strings.HasPrefix(got, want) {
			t.Errorf("MLflow's artifacts%s: got %s, want %s", path, got, want)
		}
	}
}
