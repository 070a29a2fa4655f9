package extract

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// An extraction records how far the source was read. A reproduction therefore skips newer rows, and produces in one
// pass the same dataset that the incremental extractions built.
func TestExtract_ReproducesDatasetFromRecordedPositions(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	dir := t.TempDir()
	day := func(name, rows string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte("user,problem,skill,correct,time\n"+rows), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
	day("a.csv", "ann,p1,s1,1,1\nann,p2,s2,maybe,2\n")
	first, plan, err := b.extractDir(s, "", "", "")
	if err != nil {
		t.Fatal(err)
	}
	day("b.csv", "bob,p1,s1,1,3\n")
	second, _, err := b.extractDir(s, first.Outputs["extraction"], plan, "")
	if err != nil {
		t.Fatal(err)
	}
	day("c.csv", "cy,p1,s1,1,3\n")
	again := func(recorded string) (wire.TaskResult, *lake.Extraction) {
		t.Helper()
		r, err := b.run(stagekind.Extract, s, map[string]string{"recorded": recorded})
		if err != nil {
			t.Fatal(err)
		}
		e, err := lake.ReadExtraction(t.Context(), b.env.Blobs, r.Outputs["extraction"])
		if err != nil {
			t.Fatal(err)
		}
		return r, e
	}
	for name, was := range map[string]wire.TaskResult{"first": first, "second": second} {
		r, e := again(was.Outputs["extraction"])
		old, err := lake.ReadExtraction(t.Context(), b.env.Blobs, was.Outputs["extraction"])
		if err != nil {
			t.Fatal(err)
		}
		if r.Outputs["dataset"] != was.Outputs["dataset"] || e.Rows != old.Rows || e.Rejected != old.Rejected || e.At != old.At || e.Base != "" {
			t.Errorf("%s: %+v, was %+v", name, e, old)
		}
	}
	if _, err := b.run(stagekind.Extract, s, map[string]string{"recorded": strings.Repeat("0", 64)}); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("without a record: %v", err)
	}
}

// A dataset of another release can have another ID for the same events.
func TestExtract_ReportsNoDifferenceForEqualEvents(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	ctx := t.Context()
	s := wire.ExtractSettings{ImportSettings: importSettings()}
	s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
	events := b.put("user,problem,skill,correct,time\nann,p1,s1,1,1\nann,p2,s2,0,2\n")
	first, err := b.run(stagekind.Extract, s, map[string]string{"events": events})
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := lake.ReadExtraction(ctx, b.env.Blobs, first.Outputs["extraction"])
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := lake.Read(ctx, b.env.Blobs, recorded.Dataset)
	if err != nil {
		t.Fatal(err)
	}
	recorded.Dataset = b.put(string(manifest) + " ")
	hash, err := lake.WriteExtraction(ctx, b.env.Blobs, recorded)
	if err != nil {
		t.Fatal(err)
	}

	again, err := b.run(stagekind.Extract, s, map[string]string{"events": events, "recorded": hash})
	if err != nil {
		t.Fatal(err)
	}
	if got := again.Outputs["difference"]; got != "" {
		t.Errorf("the reproduction has the output difference = %s, want none", got)
	}
}
