package extract

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/logtest"
)

// importIn2026 imports a log. The run's time is in February 2026.
func (b *stageRunner) importIn2026(log string) (d wire.ImportResult, err error) {
	b.t.Helper()
	s := importSettings()
	s.FoldFile, s.FoldStudent, s.FoldColumn = "", "", ""
	text, err := json.Marshal(s)
	if err != nil {
		b.t.Fatal(err)
	}
	r, err := allTasks().Run(b.t.Context(), b.env, wire.Assignment{At: 1_769_904_000_000, Level: wire.FeatureLevel, Stage: wire.Stage{
		Kind: stagekind.Import, Settings: text, Inputs: map[string]string{"events": b.put(log)}, Code: currentVersion(stagekind.Import),
	}})
	if err != nil {
		return d, err
	}
	var out struct{ Dataset wire.ImportResult }
	if err := json.Unmarshal(r.Result, &out); err != nil {
		b.t.Fatal(err)
	}
	return out.Dataset, nil
}

func TestImport_DropsImplausibleTimestamps(t *testing.T) {
	t.Parallel()
	const names = "user,problem,skill,correct,time\n"
	log := names + "ann,p1,s1,1,2026-01-05 10:00:00\nann,p2,s1,1,2026-01-05 10:01:00\nann,p3,s1,0,2026-01-06 10:00:00\nann,p4,s1,1,2026-01-06 10:01:00\n" +
		"bob,p1,s1,1,2026-01-07 10:00:00\nbob,p1,s1,1,2026-01-07 10:00:00\nbob,p2,s2,1,1970-01-01 00:03:10\nann,p5,s1,1,1980-01-01 00:00:10\ncy,p1,s1,1,2062-01-01 00:00:00\n"
	b := newStageRunner(t)
	d, err := b.importIn2026(log)
	if err != nil {
		t.Fatal(err)
	}
	want := []wire.LeftOut{
		{Count: 2, What: leftEvent, Reason: "time before 1990", At: "events.csv, row 8"},
		{Count: 1, What: leftEvent, Reason: "time more than ten years after the run", At: "events.csv, row 10"},
		{Count: 1, What: leftRow, Reason: repeated, At: "events.csv, row 7"},
	}
	if diff := cmp.Diff(want, d.LeftOut); diff != "" || d.Events != 5 || d.Students != 2 || d.Skills != 1 || d.From != "2026-01-05T10:00:00Z" || d.To != "2026-01-07T10:00:00Z" {
		t.Errorf("%+v %s", d, diff)
	}
	d, err = b.importIn2026(names + "ann,p1,s1,1,1\nann,p2,s1,1,2\nann,p3,s1,1,1767607200\n")
	if err != nil || d.Events != 3 || len(d.Warnings) != 1 {
		t.Errorf("numbers that give an order: %+v, %v", d, err)
	}
	_, err = b.importIn2026(names + "ann,p1,s1,1,2026-02-05 10:00:00\n")
	if err == nil || !strings.Contains(err.Error(), "row 2") || !strings.Contains(err.Error(), "later than the run") {
		t.Errorf("only answers of the future: %v", err)
	}
}

// If a dataset was started under rules that read times without a zone as UTC, its later increments read them as UTC
// too.
func TestExtract_KeepsOriginalTimeZoneRuleOfDataset(t *testing.T) {
	t.Parallel()
	b, dir := newStageRunner(t), t.TempDir()
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: "lake", Lake: jobfile.LakeSpec{URL: dir}}}
	s.FoldFile, s.FoldStudent, s.FoldColumn, s.Columns.TimeZone = "", "", "", "Asia/Tokyo"
	add := func(name string, hour int) {
		t.Helper()
		texts := array.NewStringBuilder(memory.DefaultAllocator)
		texts.Append("1")
		times := array.NewTimestampBuilder(memory.DefaultAllocator, &arrow.TimestampType{Unit: arrow.Microsecond})
		times.Append(arrow.Timestamp(time.Date(2026, 1, 5, hour, 0, 0, 0, time.UTC).UnixMicro()))
		text, at := texts.NewArray(), times.NewArray()
		fields := []arrow.Field{
			{Name: "user", Type: text.DataType()},
			{Name: "problem", Type: text.DataType()},
			{Name: "skill", Type: text.DataType()},
			{Name: "correct", Type: text.DataType()},
			{Name: "time", Type: at.DataType()},
		}
		record := array.NewRecord(arrow.NewSchema(fields, nil), []arrow.Array{text, text, text, text, at}, 1)
		if err := os.WriteFile(filepath.Join(dir, name), logtest.RecordBytes(t, record), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	times := func(code int, base, last string) (hours []int, extraction, plan string) {
		t.Helper()
		r, plan, err := b.extractDirAs(code, s, base, last, "")
		if err != nil {
			t.Fatal(err)
		}
		if err := lake.ReadEvents(t.Context(), b.env.Blobs, r.Outputs["dataset"], func(e dataplane.Event) error {
			hours = append(hours, time.UnixMicro(e.Time).UTC().Hour())
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return hours, r.Outputs["extraction"], plan
	}
	add("a.parquet", 10)
	begun, extraction, plan := times(timeRules-1, "", "")
	add("b.parquet", 11)
	more, _, _ := times(currentVersion(stagekind.Extract), extraction, plan)
	fresh, _, _ := times(currentVersion(stagekind.Extract), "", "")
	if d := cmp.Diff([][]int{{10}, {10, 11}, {1, 2}}, [][]int{begun, more, fresh}); d != "" {
		t.Error(d)
	}
}
