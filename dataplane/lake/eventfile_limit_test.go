package lake

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane"
)

func newLimitedFile(dictionaryLimit int) *eventFile {
	f := newEventFile()
	f.dictionaryLimit = dictionaryLimit
	return f
}

func mustEncode(t rapid.TB, f *eventFile, rows []dataplane.Event) []byte {
	t.Helper()
	data, err := encodeWith(f, rows, true)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// groupLengths returns the number of rows in each row group of a Parquet file.
func groupLengths(t rapid.TB, data []byte) (lengths []int) {
	t.Helper()
	f, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	for k := range f.NumRowGroups() {
		lengths = append(lengths, int(f.RowGroup(k).NumRows()))
	}
	return lengths
}

// fittingRows returns how many of the first rows keep all string dictionaries below the limit, and the size of their largest
// dictionary.
func fittingRows(rows []dataplane.Event, limit int) (n, largest int) {
	type entry struct {
		column int
		text   string
	}
	seen := map[entry]bool{}
	sizes := make([]int, 6)
	for _, e := range rows {
		for column, text := range []string{e.Student, e.ID, e.Item, e.Skill, e.Together, e.Groups} {
			if !seen[entry{column, text}] {
				seen[entry{column, text}] = true
				sizes[column] += lengthBytes + len(text)
			}
		}
		if slices.Max(sizes) >= limit {
			break
		}
		largest = slices.Max(sizes)
		n++
	}
	return n, largest
}

func drawEvents(t *rapid.T) []dataplane.Event {
	n := rapid.SampledFrom([]int{1, 40, checkRows + 50}).Draw(t, "rows")
	return eventsOf(n, func() func(int) int64 {
		seed := rapid.IntRange(0, 1e9).Draw(t, "seed")
		distinct := rapid.SampledFrom([]int{1, 3, 300, 1e9}).Draw(t, "distinct")
		return runsOf(seed, distinct, rapid.SampledFrom([]int{1, 8, 700}).Draw(t, "run"))
	})
}

func TestEventFile_EndsRowGroupJustBeforeDictionaryOverflows(t *testing.T) {
	t.Parallel()
	f := newEventFile() // reused for all cases
	rapid.Check(t, func(t *rapid.T) {
		rows := drawEvents(t)
		f.dictionaryLimit = rapid.IntRange(20, 400).Draw(t, "limit") * (1 + len(rows)/30)
		f.groupRows = rapid.SampledFrom([]int{1 << 20, len(rows)/2 + 1}).Draw(t, "rows of a group")
		var want []int
		for rest := rows; len(rest) > 0; {
			n, _ := fittingRows(rest, f.dictionaryLimit)
			n = min(n, f.groupRows)
			want = append(want, n)
			rest = rest[n:]
		}
		data := mustEncode(t, f, rows)
		if got := groupLengths(t, data); !slices.Equal(got, want) {
			t.Fatalf("row groups = %v, want %v", got, want)
		}
		if err := checkDecoded(data, rows); err != nil {
			t.Fatal(err)
		}
	})
}

func TestEventFile_KeepsBytesIfDictionariesJustFit(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		rows := drawEvents(t)
		_, largest := fittingRows(rows, dictionaryBytes)
		if err := checkFile(newLimitedFile(largest+1), rows); err != nil {
			t.Fatal(err)
		}
	})
}

func TestEventFile_LimitsEveryStringColumn(t *testing.T) {
	t.Parallel()
	for name, field := range map[string]func(*dataplane.Event) *string{
		"student":  func(e *dataplane.Event) *string { return &e.Student },
		"id":       func(e *dataplane.Event) *string { return &e.ID },
		"item":     func(e *dataplane.Event) *string { return &e.Item },
		"skill":    func(e *dataplane.Event) *string { return &e.Skill },
		"together": func(e *dataplane.Event) *string { return &e.Together },
		"groups":   func(e *dataplane.Event) *string { return &e.Groups },
	} {
		t.Run(name, func(t *testing.T) {
			rows := make([]dataplane.Event, 25)
			for k := range rows {
				*field(&rows[k]) = fmt.Sprintf("%036d", k) // 40 bytes in the dictionary
			}
			got := groupLengths(t, mustEncode(t, newLimitedFile(400), rows))
			if want := []int{9, 9, 7}; !slices.Equal(got, want) {
				t.Errorf("row groups = %v, want %v", got, want)
			}
		})
	}
}

func TestEventFile_AddSimpleEndsRowGroupsAsAddDoes(t *testing.T) {
	t.Parallel()
	const limit = 300
	var names []string
	for k := range 100 {
		names = append(names, fmt.Sprintf("%020d", k))
	}
	for name, c := range map[string]struct{ students, answers, items, skills uint64 }{
		"students": {students: 40, answers: 2, items: 1, skills: 1},
		"items":    {students: 10, answers: 5, items: 100, skills: 1},
		"skills":   {students: 10, answers: 5, items: 1, skills: 100},
	} {
		t.Run(name, func(t *testing.T) {
			f := newLimitedFile(limit)
			var rows []dataplane.Event
			for s := range c.students {
				student := fmt.Sprintf("%0*d", 200/c.answers/c.answers, s)
				var simple simpleEvents
				for k := range int64(c.answers) {
					x := scatter(len(rows))
					item := uint32(x % c.items)
					skill := uint32(x % c.skills)
					simple.time = append(simple.time, k)
					simple.elapsed = append(simple.elapsed, k%3)
					simple.item = append(simple.item, item)
					simple.skill = append(simple.skill, skill)
					simple.correct = append(simple.correct, k%2 == 0)
					e := dataplane.Event{Student: student, Time: k, Elapsed: k % 3, Item: names[item], Skill: names[skill], Correct: k%2 == 0}
					rows = append(rows, e)
				}
				f.addSimple(student, &simple, names, names)
			}
			if got := f.rows(); got != len(rows) {
				t.Errorf("rows = %d, want %d", got, len(rows))
			}
			var out fileBuffer
			if err := f.finish(&out, true); err != nil {
				t.Fatal(err)
			}
			want := mustEncode(t, newLimitedFile(limit), rows)
			if groups := groupLengths(t, want); len(groups) < 2 {
				t.Fatalf("row groups = %v, want several", groups)
			}
			if !bytes.Equal(out.Bytes(), want) {
				t.Errorf("the file with row groups %v differs from the file of add, with %v", groupLengths(t, out.Bytes()), groupLengths(t, want))
			}
		})
	}
}

// writeSplitDataset stores one dataset twice. In the dataset split, every student spans several row groups.
func writeSplitDataset(t *testing.T, b Blobs) (whole, split string) {
	t.Helper()
	const answers = 30
	events := NewEvents()
	for k := range 40 * answers * 2 {
		answer := k / 2 // two skills per answer, so that an answer can span row groups too
		err := events.Add(dataplane.Event{
			Student: fmt.Sprintf("%032x", answer/answers), Time: int64(answer), ID: fmt.Sprintf("%036d", answer),
			Item: fmt.Sprint("q", answer%7), Skill: fmt.Sprint("s", k%5), Correct: answer%3 == 0, Elapsed: 1, Together: fmt.Sprintf("%050d", k/3),
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	m, whole, err := WriteDataset(t.Context(), b, events, "key")
	if err != nil {
		t.Fatal(err)
	}
	for k := range m.Parts {
		var rows []dataplane.Event
		err := m.ReadPart(t.Context(), b, k, func(e dataplane.Event) error {
			rows = append(rows, e)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if len(rows) == 0 {
			continue
		}
		data := mustEncode(t, newLimitedFile(400), rows)
		if longest := slices.Max(groupLengths(t, data)); longest >= answers {
			t.Fatalf("part %d has a row group of %d rows, want fewer than %d", k, longest, answers)
		}
		m.Parts[k].Bytes = int64(len(data))
		m.Parts[k].Hash, err = Write(t.Context(), b, data)
		if err != nil {
			t.Fatal(err)
		}
	}
	split, err = writeJSON(t.Context(), b, m)
	if err != nil {
		t.Fatal(err)
	}
	return whole, split
}

// erasedStudent is a dataplane.Forgotten with one masked ID.
type erasedStudent string

func (s erasedStudent) Has(student string) bool { return student == string(s) }

func (s erasedStudent) FindMasked(_, masked string) string {
	if !s.Has(masked) {
		return ""
	}
	return "record of " + masked
}

func TestDataset_ReadsStudentsThatSpanRowGroups(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	b := NewMemory()
	whole, split := writeSplitDataset(t, b)
	readEvents := func(id string) (any, error) {
		var events []dataplane.Event
		err := ReadEvents(ctx, b, id, func(e dataplane.Event) error {
			events = append(events, e)
			return nil
		})
		return events, err
	}
	shard := func(id string) (any, error) {
		s, err := NewSharder(ctx, b, id, ShardOptions{MultiSkill: Combine, Shards: 3})
		if err != nil {
			return nil, err
		}
		defer s.Close()
		set, _, err := s.Write(ctx, b, true)
		if err != nil {
			return nil, err
		}
		return set.Shards, nil
	}
	erase := func(id string) (any, error) {
		successor, err := NewEraser(b, erasedStudent(fmt.Sprintf("%032x", 7))).Dataset(ctx, id)
		if err != nil {
			return nil, err
		}
		if successor == id {
			return nil, fmt.Errorf("the erasure did not change dataset %s", id)
		}
		return readEvents(successor)
	}
	for name, read := range map[string]func(string) (any, error){"ReadEvents": readEvents, "Sharder": shard, "Eraser": erase} {
		t.Run(name, func(t *testing.T) {
			want, err := read(whole)
			if err != nil {
				t.Fatal(err)
			}
			got, err := read(split)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the results differ (-one row group +several):\n%s", diff)
			}
		})
	}
}
