package docs_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/docs"
	"cohort/coordinator/jobfile"
)

func TestJobReference_DescribesEveryKeyOnce(t *testing.T) {
	page := read(t, "jobs.md")
	for _, r := range newJobsWriter(t, nil).dkt {
		if strings.Contains(page, " (`"+r.path+"`)\n") { // a section has a heading instead of a row
			continue
		}
		if got := strings.Count(page, "\n| `"+r.path+"` |"); got != 1 {
			t.Errorf("%s has %d rows, want 1", r.path, got)
		}
	}
}

func TestJobReference_EndsWithExpertKeys(t *testing.T) {
	page := docs.Page{Text: read(t, "jobs.md")}
	experts, _ := page.Section("expert-keys")
	if !strings.HasSuffix(page.Text, experts.Text) {
		t.Error("another section follows the expert keys, want them last")
	}
	for _, path := range expertKeys {
		if !strings.Contains(experts.Text, "\n| `"+path+"` |") {
			t.Errorf("the expert keys have no row for %s", path)
		}
	}
}

// A table that is wider than the terminal is printed as a list, which takes several screens.
func TestJobReference_CommonKeysFitOneScreen(t *testing.T) {
	const maxKeys, maxWidth, gaps = 25, 80, 4
	rows := newJobsWriter(t, nil).dkt
	var widths [3]int
	for _, key := range commonKeys {
		for k, cell := range []string{key.path, findRow(t, rows, key.path).preset, key.summary} {
			widths[k] = max(widths[k], len(strings.ReplaceAll(cell, "`", "")))
		}
	}
	if got := widths[0] + widths[1] + widths[2] + gaps; got > maxWidth {
		t.Errorf("the table is %d characters wide, want at most %d", got, maxWidth)
	}
	if got := len(commonKeys); got > maxKeys {
		t.Errorf("the table has %d keys, want at most %d", got, maxKeys)
	}
}

func TestJobReference_SingleDefaultsHoldForBothModels(t *testing.T) {
	w := newJobsWriter(t, nil)
	rows := selectRows(w.dkt, func(r keyRow) bool { return !r.dependsOnModel() })
	for _, key := range commonKeys {
		if key.path != "model.kind" {
			rows = append(rows, findRow(t, w.dkt, key.path))
		}
	}
	for _, r := range rows {
		if got := findRow(t, w.rekt, r.path).preset; got != r.preset {
			t.Errorf("%s: the default for rekt is %s, want %s as for dkt", r.path, got, r.preset)
		}
	}
}

// Setting a key to its documented default must not change the job.
func TestJobReference_ModelDefaultsMatchTheParser(t *testing.T) {
	w := newJobsWriter(t, nil)
	literal := regexp.MustCompile("^`([^`]+)`")
	for kind, rows := range map[string][]keyRow{jobfile.ReKT: w.rekt, jobfile.DKT: w.dkt} {
		want := submittedJob(t, kind)
		for _, r := range selectRows(rows, keyRow.dependsOnModel) {
			value := literal.FindStringSubmatch(r.preset)
			if value == nil {
				continue
			}
			got := submittedJob(t, kind, r.path+"="+value[1])
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("%s with %s: %s (-default +documented):\n%s", kind, r.path, value[1], d)
			}
		}
	}
}

func submittedJob(t *testing.T, kind string, set ...string) jobfile.Spec {
	t.Helper()
	text := "{name: x, data: {events: e.csv}, model: {kind: " + kind + "}}"
	spec, err := jobfile.ParseSpec("job.yaml", []byte(text), set...)
	if err != nil {
		t.Fatalf("%s with %v: %v", kind, set, err)
	}
	if spec.Model.Engine == "" { // the parser leaves the default engine empty
		spec.Model.Engine = "kernels"
	}
	return spec.WithCurrentRules()
}
