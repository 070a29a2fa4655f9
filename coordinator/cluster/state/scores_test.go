package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestExportList_ListsExportsMadeBeforeErasureRequest(t *testing.T) {
	t.Parallel()
	l := newLog(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: stagekind.BatchScores})
	export := batch("export")
	export.Kind, export.Settings = stagekind.Export, []byte(`{"to":"s3://lake/weekly/?region=eu","format":"csv"}`)
	l.submit("early", export)
	l.must(wire.CmdRecordDownload, wire.RecordDownload{Job: "early", Dataset: "gone"})
	l.must(wire.CmdRecordDownload, wire.RecordDownload{Job: "early", Dataset: "gone"})
	student := &wire.ForgottenStudent{Meta: wire.Meta{CreateIndex: l.index + 1}}
	l.submit("late", export)
	l.must(wire.CmdRecordDownload, wire.RecordDownload{Job: "late", Dataset: "gone"})

	got := map[string]int{}
	for _, e := range l.s.Read().Exports().With(student) {
		got[e.Job+" "+e.Location]++
	}
	if diff := cmp.Diff(map[string]int{"early s3://lake/weekly/early.csv": 1, "early download": 1}, got); diff != "" {
		t.Errorf("exports (-want +got):\n%s", diff)
	}
}
