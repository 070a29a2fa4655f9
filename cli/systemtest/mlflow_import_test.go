package systemtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestMLflowImport_NamesFailuresAndWithholdsClusterTokens(t *testing.T) {
	t.Parallel()
	c, _, _ := shelfCluster(t, 1)
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "" {
			t.Errorf("the source got the credentials %q", got)
		}
		body := "{}"
		if strings.HasSuffix(r.URL.Path, "registered-models/search") {
			body = `{"registered_models": [{"name": "dkt", "creation_timestamp": 1}]}` // conflicts with the name of the pipeline's model
		}
		_, _ = io.WriteString(w, body)
	}))
	defer source.Close()
	env := []string{"COHORT_TOKEN=secret", "MLFLOW_TRACKING_TOKEN=secret"}
	run := func(args ...string) outcome {
		return cohort(t, "", env, append([]string{"mlflow", "import", "--addr", c.URL()}, args...)...)
	}
	run(source.URL).expect(t, 1, `not copied: registered model "dkt"`)
	run(source.URL, "--rename", "dkt=old").expect(t, 0, "holds a cohort token")
	if o := cohort(t, "", nil, "model", "history", "old", "--addr", c.URL()); !strings.Contains(o.out, "imported") {
		t.Errorf("the history lacks the import: %+v", o)
	}
	run(source.URL, "--rename", "dkt=old", "--rename", "typo=new").expect(t, 1, "--rename typo: no experiment or registered model")
	run(source.URL, "--rename", "dkt").expect(t, 2, "OLD=NEW")
	run(source.URL, "--parallel", "0").expect(t, 2, "--parallel")
	run(c.URL()+"/").expect(t, 2, "this cluster's own address")
	run("sqlite:///mlflow.db").expect(t, 2, "http://")
}
