package lake

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"
	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/support/intern"
)

// encodeEvents returns events as a Parquet file, with a response time column if elapsed is true.
func encodeEvents(rows []dataplane.Event, elapsed bool) ([]byte, error) {
	return encodeWith(newEventFile(), rows, elapsed)
}

func encodeWith(f *eventFile, rows []dataplane.Event, elapsed bool) ([]byte, error) {
	var names intern.Texts
	for _, v := range rows {
		e := arrivedEvent{Event: v}
		e.item, _ = names.Add(v.Item)
		e.skill, _ = names.Add(v.Skill)
		f.add(&e)
	}
	var out fileBuffer
	err := f.finish(&out, elapsed)
	return out.Bytes(), err
}

// encodeWithLibrary is like encodeEvents, but uses the Arrow library's column writers.
func encodeWithLibrary(rows []dataplane.Event, elapsed bool, more ...parquet.WriterProperty) ([]byte, error) {
	has := eventColumns{elapsed: elapsed}
	texts, ints := map[string][]string{}, map[string][]int64{}
	add := func(name string, v int64) { ints[name] = append(ints[name], v) }
	addText := func(name, v string) { texts[name] = append(texts[name], v) }
	for _, e := range rows {
		has.order, has.rank, has.together = has.order || e.Order != 0, has.rank || e.Rank != 0, has.together || e.Together != ""
		has.options = has.options || e.Options != 0
		has.firstTry = has.firstTry || e.FirstTry
		addText("student", e.Student)
		addText("id", e.ID)
		addText("item", e.Item)
		addText("skill", e.Skill)
		addText("together", e.Together)
		add("time", e.Time)
		add("correct", int64(compareBool(e.Correct, false)))
		add("elapsed", e.Elapsed)
		add("order", e.Order)
		add("rank", e.Rank)
		add("options", int64(e.Options))
		add("first_try", int64(boolToBit(e.FirstTry)))
	}
	table := emptyTable(has.columns())
	for k := range table.Columns {
		c := &table.Columns[k]
		c.Texts, c.Ints = texts[c.Name], ints[c.Name]
	}
	return writeParquet(table, more...)
}

// runsOf returns a generator of pseudo-random values in [0, distinct). Each value repeats length times on average. 0
// stands for a missing value.
func runsOf(seed, distinct, length int) func(k int) int64 {
	run := seed
	return func(k int) int64 {
		if scatter(seed+k)%uint64(length) == 0 {
			run++
		}
		return int64(scatter(-run) % uint64(distinct))
	}
}

// eventsOf returns n events. It calls column once per field to get the generator of that field's values.
func eventsOf(n int, column func() func(k int) int64) []dataplane.Event {
	var c [12]func(int) int64
	for k := range c {
		c[k] = column()
	}
	text := func(v int64) string { return fmt.Sprintf("%.0d", v) } // empty for 0
	rows := make([]dataplane.Event, n)
	for k := range rows {
		rows[k] = dataplane.Event{
			Student: text(c[0](k)), Time: c[1](k) - 3, ID: text(c[2](k)), Item: text(c[3](k)), Skill: text(c[4](k)), Correct: c[5](k)%2 == 1,
			Elapsed: c[6](k), Order: -c[7](k), Rank: c[8](k), Together: text(c[9](k)), Options: uint8(c[10](k)), FirstTry: c[11](k)%2 == 1,
		}
	}
	return rows
}

// checkFile checks that f writes the same bytes as the Arrow library, and that they decode to rows.
func checkFile(f *eventFile, rows []dataplane.Event) error {
	got, err := encodeWith(f, rows, true)
	if err != nil {
		return err
	}
	want, err := encodeWithLibrary(rows, true, parquet.WithMaxRowGroupLength(int64(f.groupRows)))
	if err != nil || !bytes.Equal(got, want) {
		return errors.Join(err, fmt.Errorf("%d bytes, and the library writes %d others", len(got), len(want)))
	}
	return checkDecoded(got, rows)
}

func checkDecoded(data []byte, want []dataplane.Event) error {
	var got []dataplane.Event
	err := eachBatch(data, int64(len(want)), eachEvent(func(e *dataplane.Event) error { got = append(got, *e); return nil }))
	if err == nil && !slices.Equal(got, want) {
		err = errors.New("other events are read than were written")
	}
	return err
}

func TestEventFile_MatchesArrowLibraryOutput(t *testing.T) {
	t.Parallel()
	f := newEventFile() // reused for all cases
	rapid.Check(t, func(t *rapid.T) {
		n := max(1, rapid.SampledFrom([]int{8, 16, 504, 1008, 1024, 2500}).Draw(t, "rows")+rapid.IntRange(-8, 8).Draw(t, "more"))
		f.groupRows = rapid.SampledFrom([]int{1 << 20, checkRows, n/2 + 1}).Draw(t, "rows of a group")
		rows := eventsOf(n, func() func(int) int64 {
			return runsOf(rapid.IntRange(0, 1e9).Draw(t, "seed"), rapid.SampledFrom([]int{1, 2, 3, 300, 1e9}).Draw(t, "distinct"),
				rapid.SampledFrom([]int{1, 2, 8, 20, 700}).Draw(t, "run"))
		})
		if err := checkFile(f, rows); err != nil {
			t.Fatal(err)
		}
	})
}

func TestEventFile_MatchesArrowLibraryPageBoundaries(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("encodes 620,000 events: make test-all runs it")
	}
	distinct, k := []int{1, 1e9, 1e9, 5_000, 1, 2, 70_000, 1, 1, 1, 5, 2}, -1
	rows := eventsOf(620_000, func() func(int) int64 { k++; return runsOf(k*1e7, distinct[k], 1+k%2) })
	if err := checkFile(newEventFile(), rows); err != nil {
		t.Error(err)
	}
}

// In stored datasets, a column may switch from dictionary encoding to plain encoding.
func TestEventFile_DecodesPlainEncodedPages(t *testing.T) {
	t.Parallel()
	k := 0
	rows := eventsOf(5_000, func() func(int) int64 { k++; return runsOf(k*1e7, 1e9, 1) })
	data, err := encodeWithLibrary(rows, true, parquet.WithDictionaryPageSizeLimit(100), parquet.WithDataPageSize(100))
	if err == nil {
		err = checkDecoded(data, rows)
	}
	if err != nil {
		t.Error(err)
	}
}

// The last values of a page are run-length encoded only if the preceding bit-packed run is full.
func TestEventFile_MatchesArrowLibraryAtPageEnds(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("encodes 45 files: make test-all runs it")
	}
	for _, full := range []int{0, 8, 496, 504, 1008} {
		for rest := 1; rest <= 9; rest++ {
			rows := eventsOf(full+rest, func() func(int) int64 { return func(k int) int64 { return int64(min(k, full)) } })
			if err := checkFile(newEventFile(), rows); err != nil {
				t.Errorf("%d values and %d equal ones: %v", full, rest, err)
			}
		}
	}
}
