package systemtest

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestInvocations_AreServedByTheNamedVersion(t *testing.T) {
	long(t)
	t.Parallel()
	c := newBrokenCourse(t, true)
	export := c.writeExport(0, slices.Clone)
	c.train("tutor", export)
	c.train("tutor", export, "--set", "train.seed=2")
	c.run("model", "alias", "tutor@1", "old")
	check := func(model string, wantStatus int, wantVersion, wantText string) {
		t.Helper()
		body := strings.NewReader(`{"instances": [{"skills": ["s0"], "correct": [1]}]}`)
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, c.cluster.URL()+"/invocations?model="+model, body)
		request.Header.Set("Content-Type", "application/json")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close() //nolint:errcheck // read only
		text, _ := io.ReadAll(response.Body)
		version := response.Header.Get("Cohort-Version")
		if response.StatusCode != wantStatus || version != wantVersion || !strings.Contains(string(text), wantText) {
			t.Errorf("%s: got status %d from version %q with %s, want %d from %q", model, response.StatusCode, version, text, wantStatus, wantVersion)
		}
	}
	for model, version := range map[string]string{"tutor": "2", "tutor@production": "2", "tutor@2": "2", "tutor@1": "1", "tutor@old": "1"} {
		check(model, http.StatusOK, version, "predictions")
	}
	check("tutor@99", http.StatusNotFound, "", "")

	c.run("deploy", "stop", "tutor@1")
	check("tutor@1", http.StatusConflict, "", "tutor@2")
	check("tutor@old", http.StatusConflict, "", "tutor@2")
	if view, err := c.api.Student(t.Context(), "tutor@old", "e0"); err != nil || view.Model == nil || view.Model.Version != 2 {
		t.Errorf("student API: got %+v and error %v, want a response of the serving version", view.Model, err)
	}
}
