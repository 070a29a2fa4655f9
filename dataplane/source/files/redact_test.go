package files

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

func TestRedactPlan_RedactedFileIsStillRecognised(t *testing.T) {
	t.Parallel()
	dir, rows := t.TempDir(), logtest.Answers(6)
	logtest.Put(t, dir, "a.csv", logtest.CSVBytes(t, rows[:3]))
	logtest.Put(t, dir, "lovelace/log.csv", logtest.CSVBytes(t, rows[3:]))
	logtest.Put(t, dir, "photo.lovelace", []byte("x"))
	l := openLake(t, dir, "")
	var want, got []dataplane.Event
	plan, _ := extract(t, l, nil, &want)

	l.Redactor = mask.NewRedactor(func(id string) bool { return id == "lovelace" })
	redacted, changed, err := RedactPlan(l.Redactor, plan)
	if err != nil || !changed || bytes.Contains(redacted, []byte("lovelace")) {
		t.Fatalf("redacted plan: %s, changed %t, %v", redacted, changed, err)
	}
	if _, changed, _ := RedactPlan(l.Redactor, redacted); changed {
		t.Error("a redacted plan changes again")
	}
	if fresh, _ := extract(t, l, nil, &got); !bytes.Equal(fresh, redacted) || !gocmp.Equal(want, got) {
		t.Errorf("a new plan is %s with %d events, want %s with %d", fresh, len(got), redacted, len(want))
	}
	if _, more := extract(t, l, redacted, &got); more {
		t.Error("the student's file counts as new")
	}

	if err := os.RemoveAll(filepath.Join(dir, "lovelace")); err != nil {
		t.Fatal(err)
	}
	got = nil
	r := tabletest.Collect(&got)
	logtest.MustFail(t, l.Read(t.Context(), redacted, r), "was deleted")
	r.Again = true
	if err := l.Read(t.Context(), redacted, r); err != nil || len(got) != 3 {
		t.Errorf("reproducing without the student's file: %d events, %v; want 3", len(got), err)
	}
}
