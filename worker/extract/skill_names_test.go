package extract

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func TestExtract_GivesARenamedSkillItsNewestName(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	dir := t.TempDir()
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
	s.Columns.SkillName = "topic"
	write := func(name, rows string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte("user,problem,skill,topic,correct,time\n"+rows), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want map[string]string, base, lastPlan string) (extraction, plan string) {
		t.Helper()
		r, plan, err := b.extractDir(s, base, lastPlan, "")
		if err != nil {
			t.Fatal(err)
		}
		e, err := lake.ReadExtraction(t.Context(), b.env.Blobs, r.Outputs["extraction"])
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, e.SkillNames); d != "" {
			t.Errorf("base %q (-want +got):\n%s", base, d)
		}
		return r.Outputs["extraction"], plan
	}
	write("a.csv", "ann,p1,s1,Draft,1,10\nann,p2,s1,Sums,1,30\nann,p3,s2,Lines,0,40\n")
	base, plan := expect(map[string]string{"s1": "Sums", "s2": "Lines"}, "", "")

	write("b.csv", "bob,p1,s1,Draft,1,20\nbob,p3,s2,Angles,1,50\n") // the answer on s1 arrives late
	want := map[string]string{"s1": "Sums", "s2": "Angles"}
	expect(want, base, plan)
	expect(want, "", "")
}
