package jobfile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/templates"
)

// withAllSettings returns a job file as the command line submits it.
func withAllSettings(t testing.TB, text string) string {
	t.Helper()
	spec, err := jobfile.ParseSpec("job", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	full, err := spec.Text()
	if err != nil {
		t.Fatal(err)
	}
	return full
}

func TestShorten_KeepsOnlyWhatChangesTheJob(t *testing.T) {
	t.Parallel()
	const head = "name: a\ndata:\n  events: a.csv\n"
	for _, want := range []string{
		head,
		head + "model:\n  dropout: 0\n", // a zero that is not the default
		head + "model:\n  kind: rekt\n  dropout: 0.1\n",        // the default of another kind
		head + "model:\n  kind: rekt\ntrain:\n  epochs: 6\n",   // without the key, the run chooses its length
		head + "model:\n  kind: rekt\n  forgetting: bounded\n", // without the key, a stored job has the earlier rule
		"name: a\nkind: features\ndata:\n  events: a.csv\n",
		"name: a\nkind: graph\nstages:\n  - name: b\n    kind: noop\n  - name: c\n    kind: noop\n    after:\n      - b\n",
	} {
		if diff := cmp.Diff(want, jobfile.Shorten(withAllSettings(t, want))); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func FuzzShorten_ParsesToTheSameJob(f *testing.F) {
	var large strings.Builder
	large.WriteString("name: a\nkind: graph\nstages:\n")
	for k := range 300 {
		fmt.Fprintf(&large, "- {name: s%d, kind: noop}\n", k)
	}
	for _, text := range []string{templates.Job, templates.Pipeline, templates.Features, templates.Course, large.String()} {
		f.Add(withAllSettings(f, text))
	}
	f.Add(templates.Pipeline)
	f.Add("name: a\npriority: &zero 0\ndata: {events: a.csv, columns: {item: ''}}\ntrain: {seed: *zero}")
	f.Add("name: a\npriority: 0\ndata: {events: '" + jobfile.ErasedReference + "'}")
	f.Add("name: [")
	f.Fuzz(func(t *testing.T, text string) {
		short := jobfile.Shorten(text)
		want, err := jobfile.ParseStored("job", text)
		if err != nil {
			if short != text {
				t.Errorf("an invalid file became %q", short)
			}
			return
		}
		got, err := jobfile.ParseStored("job", short)
		if err != nil {
			t.Fatal(err)
		}
		// DefaultEpochs records whether the file has train.epochs. It matters only through the rule train.length.
		ignored := cmpopts.IgnoreFields(jobfile.Spec{}, "DefaultEpochs")
		if diff := cmp.Diff(want.WithCurrentRules(), got.WithCurrentRules(), cmpopts.EquateEmpty(), ignored); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}
