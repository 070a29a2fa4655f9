package systemtest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/worker/extract"
)

// unreachable sets an address that the CLI rejects, so any command that tries to connect to a cluster fails.
var unreachable = []string{"COHORT_ADDR=ftp://"}

func TestDataImportPreview_ReportsWhatTheImportReports(t *testing.T) {
	t.Parallel()
	dir := schoolDir(t)
	preview := cohort(t, "", unreachable, "data", "import", "--preview", "--mask-key", "env:ONLY_ON_WORKERS", dir)
	preview.expect(t, 0, "")
	expectLines(t, preview.out, `STUDENT +ITEM +SKILLS +CORRECT +TIME`, `pupil-0 +c +add +false +2024-01-06T10:00:00Z`)
	table, summary, _ := strings.Cut(preview.out, "\n\n")
	if got := strings.Count(table, "\n"); got != 10 {
		t.Errorf("got %d answers, want 10", got)
	}
	imported := cohort(t, "", nil, "data", "import", dir, "--addr", startCluster(t, 1).URL())
	if !strings.Contains(summary, "left out: 30 rows") || !strings.HasSuffix(imported.out, summary) {
		t.Errorf("the preview ends with\n%s\nand the import prints\n%s", summary, imported.out)
	}
}

func TestDataImportPreview_PrintsJSON(t *testing.T) {
	t.Parallel()
	log := write(t, "log.csv", "student,item,skill,correct,step\nann,q,a;b,yes,7\n")
	o := cohort(t, "", unreachable, "data", "import", "--preview", "-o", "json", "--time", "step", "--set", "data.columns.skill_separator=;", log)
	o.expect(t, 0, "")
	var got struct {
		First   []extract.PreviewAnswer `json:"first_answers"`
		Dataset struct{ Events, Answers int }
	}
	if err := json.Unmarshal([]byte(o.out), &got); err != nil {
		t.Fatal(err)
	}
	want := []extract.PreviewAnswer{{Student: "ann", Item: "q", Skills: []string{"a", "b"}, Correct: true, Order: "7"}}
	if d := cmp.Diff(want, got.First); d != "" || got.Dataset.Events != 2 || got.Dataset.Answers != 1 {
		t.Errorf("got the counts %+v, want 2 events of 1 answer; answers (-want +got):\n%s", got.Dataset, d)
	}
}

func TestDataImportPreview_RejectsBadInput(t *testing.T) {
	t.Parallel()
	log := write(t, "log.csv", "student,skill,correct,time\nann,a,1,1\nann,a,perhaps,2\n")
	cohort(t, "", unreachable, "data", "import", "--preview", log).expect(t, 1, "log.csv, row 3")
	cohort(t, "", unreachable, "data", "import", "--preview", "sha256:"+strings.Repeat("0", 64)).expect(t, 2, "local file")
}

func TestPreview_WarnsOfRepeatedAnswersInAFourLineFile(t *testing.T) {
	t.Parallel()
	const student = "6\n21,21,22,22,23,24\n5,6,5,7,6,7\n1,1,0,0,1,0\n"
	log := write(t, "log.csv", strings.Repeat(student, 20))
	o := cohort(t, "", unreachable, "data", "import", "--preview", log)
	if want := "inflate the AUC"; !strings.Contains(o.out+o.err, want) {
		t.Errorf("got %+v, want a warning with %q", o, want)
	}
}
