package systemtest

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// presetSamples is a directory with a small sample in the layout of each public dataset, and each sample's expected
// counts.
const presetSamples = "testdata/presets"

func TestPresets_ImportPublicDatasetsWithoutExtraSettings(t *testing.T) {
	long(t)
	t.Parallel()
	c := startCluster(t, 1)
	for _, name := range jobfile.Presets() {
		t.Run(name, func(t *testing.T) {
			var want struct {
				File                             string
				Students, Answers, Skills, Right int
			}
			text, err := os.ReadFile(filepath.Join(presetSamples, name, "expected.json"))
			if err == nil {
				err = json.Unmarshal(text, &want)
			}
			if err != nil {
				t.Fatal(err)
			}
			o := cohort(t, "", nil, "data", "import", "--addr", c.URL(), "-o", "json", "--preset", name, filepath.Join(presetSamples, name, want.File))
			o.expect(t, 0, "")
			var job wire.JobView
			var got struct {
				Students, Answers, Skills int
				Right                     float64
			}
			if err := json.Unmarshal([]byte(o.out), &job); err != nil {
				t.Fatal(err)
			}
			if err := json.Unmarshal(job.Result["dataset"], &got); err != nil {
				t.Fatal(err)
			}
			right := int(math.Round(got.Right * float64(got.Answers)))
			if got.Students != want.Students || got.Answers != want.Answers || got.Skills != want.Skills || right != want.Right {
				t.Errorf("%+v with %d right, want %+v", got, right, want)
			}
		})
	}
}
