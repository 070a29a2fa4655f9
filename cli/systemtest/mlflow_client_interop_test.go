//go:build interop

package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// The latest MLflow client and the last 2.x client can read training runs and the registry, and can change version
// stages. Models that they load return the same predictions as the replicas.
func TestInteropMLflowClient_ReadsRunsAndRegistry(t *testing.T) {
	url, _ := exportedReKT(t, "time: time")
	var algebra wire.JobView
	if err := json.Unmarshal([]byte(cohort(t, "", nil, "job", "status", "algebra", "-o", "json", "--addr", url).out), &algebra); err != nil {
		t.Fatal(err)
	}
	events := "sha256:" + algebra.Stages[0].Inputs["events"]
	classic := pipelineOf(fmt.Sprintf("data: {events: %q, window: 50, columns: {student: student, skill: skill, item: item, correct: correct, time: order}}", events))
	classic += "keep_history: true\n"
	cohort(t, classic+"register: {model: classic, promote: true}\ndeploy: {replicas: 1}\n"+openGates, nil, "job", "run", "-", "-q", "--addr", url).expect(t, 0, "")
	poll.Until(t, "the second model answers", func() bool {
		status, _ := send(t, http.MethodGet, url+"/ping?model=classic", "", "")
		return status == http.StatusOK
	})
	cohort(t, classic+"register: {model: classic}\ngates: {auc: 0.999}", nil, "job", "run", "-", "-q", "--set", "train.epochs=3", "--addr", url).expect(t, 0, "")

	ids := strings.Fields(cohort(t, "", nil, "job", "list", "-q", "--name", "weekly", "--addr", url).out)
	compared := cohort(t, "", nil, append([]string{"job", "compare", "-o", "json", "--addr", url, algebra.ID}, ids...)...)
	var answers []map[string]any
	for student, n := range []int{1, 50, 51, 130, 1150} { // some of these histories are longer than the number of answers that the models remember
		for _, a := range practise(200+student, n, 6) {
			if len(answers)%40 == 39 {
				a.Skill = "unheard of"
			}
			answers = append(answers, map[string]any{"student": fmt.Sprint("new", 9-student), "skill": a.Skill, "item": a.Item, "correct": a.Correct})
		}
	}
	for major, library := range map[string]string{"3.": "", "2.": filepath.Join(filepath.Dir(python(t)), "..", "mlflow2")} {
		var version string
		peer(t, "mlflow_client.py", map[string]any{"url": url, "library": library, "compared": json.RawMessage(compared.out), "answers": answers}, &version)
		if !strings.HasPrefix(version, major) {
			t.Errorf("the client is %s, want %sx", version, major)
		}
		if o := cohort(t, "", nil, "model", "history", "classic", "--addr", url); !strings.Contains(o.out, "seen by "+version) {
			t.Errorf("the history lacks the note of %s: %+v", version, o)
		}
	}
}
