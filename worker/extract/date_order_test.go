package extract

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestExtract_KeepsBorrowedDateOrder(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	s := wire.ExtractSettings{ImportSettings: importSettings()}
	s.Source = jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: t.TempDir()}}
	s.FoldFile = ""
	var last wire.TaskResult
	var plan string
	tryDay := func(number int, date string) error {
		writeLakeFile(t, s, number, "user,problem,skill,correct,time\nann,p1,s1,1,"+date+"\n")
		r, made, err := b.extractDir(s, last.Outputs["extraction"], plan, "")
		if err == nil {
			last = r
			plan = made
		}
		return err
	}
	addDay := func(number int, date string) {
		t.Helper()
		if err := tryDay(number, date); err != nil {
			t.Fatalf("%s: %v", date, err)
		}
	}

	addDay(1, "3/31/2025")
	addDay(2, "4/1/2025")
	full, _, err := b.extractDir(s, "", "", "")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := last.Outputs["dataset"], full.Outputs["dataset"]; got != want {
		t.Errorf("the increments give the dataset %s, want that of a full run, %s", got, want)
	}
	again, err := b.run(stagekind.Extract, s, map[string]string{"recorded": last.Outputs["extraction"]})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := again.Outputs["dataset"], last.Outputs["dataset"]; got != want {
		t.Errorf("the reproduction gives the dataset %s, want %s", got, want)
	}

	if err := os.Remove(filepath.Join(s.Source.Lake.URL, "part1.csv")); err != nil { // the only file that shows the order
		t.Fatal(err)
	}
	addDay(3, "4/2/2025")
	if err := tryDay(4, "13/4/2025"); err == nil || !strings.Contains(err.Error(), "part4.csv") {
		t.Errorf("a file with the other order gives the error %v, want an error that names it", err)
	}
	writeLakeFile(t, s, 2, "user,problem,skill,correct,time\nann,p1,s1,1,1/4/2025\n")
	writeLakeFile(t, s, 3, "user,problem,skill,correct,time\nann,p1,s1,1,02/04/2025\n")
	addDay(4, "13/4/2025") // the files have been corrected, so the reread decides again
}
