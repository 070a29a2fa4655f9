package arrowipc

import (
	"bytes"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"cohort/dataplane"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func noise(seed uint64, students, answers int) []dataplane.History {
	r := rand.New(rand.NewPCG(seed, 1))
	h := make([]dataplane.History, students)
	for i := range h {
		h[i].Student = fmt.Sprintf("%032x", i)
		for range answers {
			h[i].Skill = append(h[i].Skill, int32(r.Uint32()>>1))
			h[i].Correct = append(h[i].Correct, uint8(r.Uint32()>>31))
		}
	}
	return h
}

func decodeAll(t testing.TB, messages [][]byte) []dataplane.History {
	t.Helper()
	var all []dataplane.History
	for i, m := range messages {
		if len(m) > dataplane.MaxMessage {
			t.Errorf("message %d has %d bytes", i, len(m))
		}
		h, err := DecodeHistories(m)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, h...)
	}
	return Join(all)
}

func same(a, b dataplane.History) bool {
	return a.Student == b.Student && slices.Equal(a.Skill, b.Skill) && bytes.Equal(a.Correct, b.Correct) &&
		optionalColumnsOf(a) == optionalColumnsOf(b) && bytes.Equal(a.Level, b.Level) && bytes.Equal(a.Pace, b.Pace) && bytes.Equal(a.Again, b.Again) && slices.Equal(a.Item, b.Item) &&
		bytes.Equal(a.FirstTry, b.FirstTry) &&
		slices.Equal(a.Answered, b.Answered) && slices.Equal(a.Asked, b.Asked)
}

// again marks every third row as an additional skill of the preceding answer.
func again(h []dataplane.History) []dataplane.History {
	for i := range h {
		h[i].Again = make([]uint8, len(h[i].Skill))
		h[i].FirstTry = make([]uint8, len(h[i].Skill))
		for j := 2; j < len(h[i].Again); j += 3 {
			h[i].Again[j] = 1
			h[i].FirstTry[j-1] = 1
		}
	}
	return h
}

// items adds the item column to the histories.
func items(h []dataplane.History) []dataplane.History {
	for i := range h {
		h[i].Item = []int32{}
		for j := range h[i].Skill {
			h[i].Item = append(h[i].Item, int32(i*j%100_003))
		}
	}
	return h
}

// times adds the answered column to the histories, and the asked column if asked is true.
func times(h []dataplane.History, asked bool) []dataplane.History {
	for i := range h {
		h[i].Answered = []int64{}
		for j := range h[i].Skill {
			h[i].Answered = append(h[i].Answered, 1_700_000_000_000+int64(i*j*j))
		}
		if asked {
			h[i].Asked = slices.Clone(h[i].Answered)
		}
	}
	return h
}

// more adds to the histories each optional uint8 column that e includes.
func more(h []dataplane.History, e optionalColumns) []dataplane.History {
	for i := range h {
		for k, extra := range e.pointers(&h[i]) {
			*extra = []uint8{}
			for j := range h[i].Skill {
				*extra = append(*extra, uint8((3+i+j*(k+1))%11))
			}
		}
	}
	return h
}

// Adding optional columns to the format must not change the content of histories that do not use them.
func TestEncodeHistories_KeepsContentWithoutOptionalColumns(t *testing.T) {
	messages, err := EncodeHistories(noise(7, 300, 900))
	if err != nil {
		t.Fatal(err)
	}
	var histories []dataplane.History
	for _, message := range messages {
		decoded, err := DecodeHistories(message)
		if err != nil {
			t.Fatal(err)
		}
		histories = append(histories, decoded...)
	}
	content, err := json.Marshal(histories, json.OmitZeroStructFields(true))
	if err != nil {
		t.Fatal(err)
	}

	const want = "c9fbbfb1bf23d1e93288e596207ebcc4faaf2f51c5104d5d3b99a7cbbcea9ba6"
	if got := fmt.Sprintf("%x", sha256.Sum256(content)); got != want {
		t.Errorf("the decoded histories have the hash %s, want %s", got, want)
	}
}

func TestEncodeHistories_RejectsInconsistentColumns(t *testing.T) {
	for name, spoil := range map[string]func(h []dataplane.History){
		"one_without": func(h []dataplane.History) { h[1].Pace = nil },
		"short":       func(h []dataplane.History) { h[1].Level = h[1].Level[1:] },
		"one_again":   func(h []dataplane.History) { again(h[1:2]) },
		"one_items":   func(h []dataplane.History) { items(h[1:2]) },
		"one_times":   func(h []dataplane.History) { times(h[1:2], false) },
		"short_times": func(h []dataplane.History) { times(h, true)[0].Asked = h[0].Asked[1:] },
		"short_items": func(h []dataplane.History) { items(h)[0].Item = h[0].Item[1:] },
	} {
		h := more(noise(8, 3, 4), optionalColumns{level: true, pace: true})
		spoil(h)
		if _, err := EncodeHistories(h); err == nil {
			t.Errorf("%s: encoded", name)
		}
	}
}

func TestEncodeHistories_RoundTrips(t *testing.T) {
	t.Parallel()
	for name, h := range map[string][]dataplane.History{
		"none":                 nil,
		"one-without-answers":  {{Student: "a", Skill: []int32{}, Correct: []uint8{}}},
		"few":                  noise(1, 3, 5),
		"again":                again(more(noise(3, 2, 400_000), optionalColumns{level: true})),
		"items":                items(noise(3, 2, 400_000)),
		"items-and-all-else":   items(again(more(noise(2, 700, 900), optionalColumns{level: true, pace: true}))),
		"answered":             times(items(noise(3, 2, 400_000)), false),
		"answered-and-asked":   times(again(noise(2, 700, 900)), true),
		"many-incompressible":  noise(2, 700, 900),
		"longer-than-message":  noise(3, 2, 500_000),
		"levels":               more(noise(3, 2, 500_000), optionalColumns{level: true}),
		"paces":                more(noise(2, 700, 900), optionalColumns{pace: true}),
		"levels-and-paces":     more(noise(2, 700, 1700), optionalColumns{level: true, pace: true}),
		"short-long-and-short": append(append(noise(4, 1, 3), noise(5, 2, 450_000)[1]), dataplane.History{Student: "z", Skill: []int32{1}, Correct: []uint8{1}}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			messages, err := EncodeHistories(h)
			if err != nil {
				t.Fatal(err)
			}
			got := decodeAll(t, messages)
			if !slices.EqualFunc(h, got, same) {
				t.Errorf("%d histories went in, %d others came out", len(h), len(got))
			}
		})
	}
}

func TestEncodeHistories_RoundTripsRandomHistories(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 20).Draw(t, "students")
		var h []dataplane.History
		for i := range n {
			skill := rapid.SliceOfN(rapid.Int32Range(0, 1<<31-1), 0, 50).Draw(t, "skill")
			correct := rapid.SliceOfN(rapid.Uint8Range(0, 1), len(skill), len(skill)).Draw(t, "correct")
			h = append(h, dataplane.History{Student: fmt.Sprint("s", i), Skill: skill, Correct: correct})
		}
		messages, err := EncodeHistories(h)
		if err != nil {
			t.Fatal(err)
		}
		var back []dataplane.History
		for _, m := range messages {
			got, err := DecodeHistories(m)
			if err != nil {
				t.Fatal(err)
			}
			back = append(back, got...)
		}
		if !slices.EqualFunc(h, back, same) {
			t.Fatalf("%v went in, %v came out", h, back)
		}
	})
}

// The encoded bytes, and so their hash, must not depend on the number of cores.
func TestEncodeHistories_DoesNotDependOnCoreCount(t *testing.T) {
	h := noise(6, 100, 3000)
	for i := range h {
		for j := range h[i].Skill {
			h[i].Skill[j] %= 100
		}
	}
	before := runtime.GOMAXPROCS(1)
	defer runtime.GOMAXPROCS(before)
	one, err := EncodeHistories(h)
	if err != nil {
		t.Fatal(err)
	}
	for _, cores := range []int{2, 8} {
		runtime.GOMAXPROCS(cores)
		for range 5 {
			more, err := EncodeHistories(h)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.EqualFunc(one, more, bytes.Equal) {
				t.Fatalf("%d cores: other bytes", cores)
			}
		}
	}
}

func TestEncodeHistories_RejectsInvalidHistories(t *testing.T) {
	t.Parallel()
	for name, h := range map[string]dataplane.History{
		"uneven":          {Student: "a", Skill: []int32{1, 2}, Correct: []uint8{1}},
		"uneven-long":     {Student: "a", Skill: make([]int32, 3), Correct: make([]uint8, 4)},
		"giant-student":   {Student: string(make([]byte, dataplane.MaxStudent+1))},
		"oversized-piece": {Student: string(make([]byte, dataplane.MaxPayload)), Skill: []int32{1}, Correct: []uint8{1}},
	} {
		if _, err := EncodeHistories([]dataplane.History{h}); err == nil {
			t.Errorf("%s: encoded", name)
		}
	}
}

func TestDecodeHistories_RejectsCorruptMessages(t *testing.T) {
	t.Parallel()
	good, err := EncodeHistories(noise(7, 4, 300))
	if err != nil {
		t.Fatal(err)
	}
	negative, err := EncodeHistories([]dataplane.History{{Student: "a", Skill: []int32{-1}, Correct: []uint8{1}}})
	if err != nil {
		t.Fatal(err)
	}
	two, err := EncodeHistories([]dataplane.History{{Student: "a", Skill: []int32{1}, Correct: []uint8{2}}})
	if err != nil {
		t.Fatal(err)
	}
	twice, err := EncodeHistories([]dataplane.History{{Student: "a", Skill: []int32{1}, Correct: []uint8{1}, Again: []uint8{2}}})
	if err != nil {
		t.Fatal(err)
	}
	without, err := EncodeHistories([]dataplane.History{{Student: "a", Skill: []int32{1}, Correct: []uint8{1}, Item: []int32{-1}}})
	if err != nil {
		t.Fatal(err)
	}
	for name, m := range map[string][]byte{
		"again-two":      twice[0],
		"negative-item":  without[0],
		"empty":          {},
		"text":           []byte("student,skill,correct\n"),
		"truncated":      good[0][:len(good[0])/2],
		"too-long":       make([]byte, dataplane.MaxPayload+1),
		"negative-skill": negative[0],
		"answer-two":     two[0],
	} {
		if _, err := DecodeHistories(m); !errors.Is(err, ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzDecodeHistories(f *testing.F) {
	for _, h := range [][]dataplane.History{noise(8, 1, 1), noise(9, 3, 40)} {
		m, err := EncodeHistories(h)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(m[0])
		f.Add(m[0][:len(m[0])-9])
	}
	f.Fuzz(func(t *testing.T, m []byte) {
		h, err := DecodeHistories(m)
		if err != nil {
			return
		}
		for _, v := range h {
			if checkHistory(v) != nil {
				t.Errorf("accepted %v", v)
			}
		}
	})
}

func BenchmarkEncodeHistories(b *testing.B) {
	h := noise(10, 400, 300)
	answers := 0
	for b.Loop() {
		if _, err := EncodeHistories(h); err != nil {
			b.Fatal(err)
		}
		answers += 400 * 300
	}
	b.ReportMetric(float64(answers)/b.Elapsed().Seconds(), "answers/s")
}

func BenchmarkDecodeHistories(b *testing.B) {
	m, err := EncodeHistories(noise(10, 400, 300))
	if err != nil {
		b.Fatal(err)
	}
	answers := 0
	for b.Loop() {
		decodeAll(b, m)
		answers += 400 * 300
	}
	b.ReportMetric(float64(answers)/b.Elapsed().Seconds(), "answers/s")
}

func EncodeHistories(h []dataplane.History) ([][]byte, error) {
	var e Encoder
	for _, v := range h {
		if err := e.Add(v); err != nil {
			return nil, err
		}
	}
	return e.Finish()
}
