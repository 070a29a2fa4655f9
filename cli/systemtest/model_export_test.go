package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"cohort/dkt/simulate"
)

// The ONNX export of a trained rekt model includes its items, and the memory length that is derived from the job's
// window.
func TestModelExport_IncludesItemsAndMemoryLengthOfReKT(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	job := pipelineOf(fmt.Sprintf("data: {events: %q, window: 300}", events), "register: {model: algebra, promote: true}", openGates)
	cohort(t, strings.Replace(job, "embed: 8, hidden: 8", "kind: rekt", 1), nil, "job", "run", "-", "-q", "--addr", url).expect(t, 0, "")
	o := cohort(t, "", nil, "model", "export", "algebra", "--format", "onnx", "--file", "-", "--addr", url)
	if o.code != 0 {
		t.Fatal(o.err)
	}
	for _, want := range []string{"next_state_cells", `memory..900`, `items.{2,3}\["\d+",`} {
		if !regexp.MustCompile("(?s)" + want).MatchString(o.out) {
			t.Errorf("the file lacks %s", want)
		}
	}
}
