package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/kernels"
)

// writePairedLog writes a log in which each student answers six items, in three simultaneous pairs.
func writePairedLog(t *testing.T, students int) Log {
	t.Helper()
	text := []byte("user_id,problem_id,skill_id,correct,order_id\n")
	for row := range 6 * students {
		text = fmt.Appendf(text, "s%d,q%d,k%d,%d,2024-03-01T10:0%d:00Z\n", row/6, row%6, row%3, row%2, row%6/2)
	}
	l := Log{Events: filepath.Join(t.TempDir(), "pairs.csv"), Window: 200}
	if err := os.WriteFile(l.Events, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return l
}

func TestNewReKTLogEpoch_ReadsItemsAndTimes(t *testing.T) {
	e, err := NewReKTLogEpoch(t.Context(), writePairedLog(t, 30), 32)
	if err != nil {
		t.Fatal(err)
	}
	if got := e.Config.Shape.Items; got != 6 {
		t.Errorf("items = %d, want 6", got)
	}
	if got := e.Config.Shape.Clocks; got != kernels.OneClock {
		t.Errorf("clocks = %d, want %d", got, kernels.OneClock)
	}
	if e.Data.Train.Seqs[0].Known == nil {
		t.Error("got consecutive answers, want simultaneous answers")
	}
}

func TestNewReKTLogLoad_RepeatsSequencesThatThePeerSupports(t *testing.T) {
	load, err := NewReKTLogLoad(t.Context(), writePairedLog(t, 30), 32)
	if err != nil {
		t.Fatal(err)
	}
	e, err := NewEpoch(load, 100)
	if err != nil {
		t.Fatal(err)
	}
	if got := e.Data.Train.Answers(); got != 500 {
		t.Fatalf("predicted answers = %d, want 500", got)
	}
	got := slices.Sorted(slices.Values(e.Data.Train.Seqs[0].Items))
	if want := []int32{1, 2, 3, 4, 5, 6}; !slices.Equal(got, want) {
		t.Errorf("items = %v, want %v", got, want)
	}
}

func TestNewRace_PredictsEveryStepOfALog(t *testing.T) {
	r, err := NewRace(t.Context(), writePairedLog(t, 30), 4, Hardware{Threads: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	set := r.Epoch.Data.Train
	want := int64(5 * set.Len())
	if got := set.Answers(); got != want {
		t.Errorf("predicted answers = %d, want %d", got, want)
	}
}

func TestNewLogEpoch_RejectsTooFewStudents(t *testing.T) {
	_, err := NewLogEpoch(t.Context(), writePairedLog(t, 1), 4)
	if err == nil || !strings.Contains(err.Error(), "pairs.csv") {
		t.Errorf("got %v, want an error that names the file", err)
	}
}

func TestCacheLog_AcceptsADirectory(t *testing.T) {
	dir := filepath.Dir(writePairedLog(t, 1).Events)
	if err := cacheLog(t.Context(), dir); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}

func TestNewLogEpoch_UsesTheImportedDataset(t *testing.T) {
	imported, _, err := writePairedLog(t, 30).dataset(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l := Log{Events: "unread.parquet", Imported: imported, Window: 200}
	if _, err := NewLogEpoch(t.Context(), l, 4); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}
