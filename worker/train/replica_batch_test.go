package train

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/worker/train/traintest"
)

const (
	hourMillis     = 3600e3
	batchedWindow  = 200
	batchedSkills  = 6  // the data has one more, which the model does not know
	embeddedItems  = 20 // the data has twice as many, and answers without an item
	batchedHistory = 60 // mean length of a history
)

// drawHistory returns a history with pauses from seconds to months, and answers that were submitted together.
func drawHistory(r *rand.Rand, student, rows, skills int) dataplane.History {
	h := dataplane.History{Student: fmt.Sprintf("%032x", student)}
	at := int64(1e12)
	for row := range rows {
		together := uint8(0)
		if row > 0 && r.IntN(4) == 0 {
			together = 1
		} else {
			at += int64(math.Pow(10, 3+7*r.Float64()))
		}
		h.Skill = append(h.Skill, int32(r.IntN(skills)))
		h.Item = append(h.Item, int32(r.IntN(2*embeddedItems+1)))
		h.Correct = append(h.Correct, uint8(r.IntN(2)))
		h.Together = append(h.Together, together)
		h.Asked = append(h.Asked, at-r.Int64N(1000))
		h.Answered = append(h.Answered, at)
	}
	return h
}

// servedModel returns a model with all serving rules, and a corpus without students.
func servedModel(clocks int, floor bool) (*kernels.Params, checkpoint.Model, *Corpus) {
	c := &Corpus{Window: batchedWindow, ItemNames: []string{""}}
	for k := range batchedSkills + 1 {
		c.Skills = append(c.Skills, fmt.Sprint("s", k))
	}
	for k := range 2 * embeddedItems {
		c.ItemNames = append(c.ItemNames, fmt.Sprint("i", 10+k))
	}
	m := checkpoint.Model{
		Skills: c.Skills[:batchedSkills], Items: c.ItemNames[1:][:embeddedItems], UntrainedSkills: []int32{1},
		CorrectsStudents: true, CarriesStates: true,
		Questions: []checkpoint.Question{{Item: "i11", Excess: 9e9, Variance: 9e9}, {Item: "i40", Excess: -9e9, Variance: 9e9}},
	}
	if floor {
		m.DefaultForgetting = &kernels.DefaultForgetting{Student: hourMillis, Skill: 7 * hourMillis, Item: -1, HalfLife: 240 * hourMillis}
	}
	s := rekt.NewShape(batchedSkills, embeddedItems, 32)
	s.Clocks = clocks
	s.Floor = floor
	p := kernels.InitParams(s, 1)
	r := rand.New(rand.NewPCG(3, 4))
	for k := range p.Data { // the gap and pause tables start at 0
		p.Data[k] += float32(0.1 * r.NormFloat64())
	}
	return p, m, c
}

// replayEachAnswer is like PredictAsReplica, but never predicts in batches.
func replayEachAnswer(t testing.TB, p *kernels.Params, m checkpoint.Model, c *Corpus) (all ReplicaLogits) {
	t.Helper()
	rows := newRowReader(p.Shape, m, c.Skills, c.ItemNames)
	corrections := correctionsByIndex(m, c.ItemNames)
	err := replayAll(p, m, "", 1, c.Window, c.Tested.Len(), func(r replayer, k int) {
		h := c.Tested.At(k)
		found := rows.predict(r, &h, c.Asked(h, c.Window, true), corrections)
		all.ByItem = append(all.ByItem, found.ByItem...)
		all.BySkill = append(all.BySkill, found.BySkill...)
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func checkSameBits(t *testing.T, what string, got, want []float32) {
	t.Helper()
	if len(got) != len(want) || len(want) == 0 {
		t.Fatalf("%s: got %d logits, want %d", what, len(got), len(want))
	}
	for k := range want {
		if math.Float32bits(got[k]) != math.Float32bits(want[k]) {
			t.Fatalf("%s, answer %d: got %v, want %v", what, k, got[k], want[k])
		}
	}
}

func TestPredictAsReplica_BatchesHaveTheBitsOfAReplay(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	var histories []dataplane.History
	for _, rows := range []int{1, 2, 999, 1000, 1001, 1300} { // a memory holds 1,000 answers
		histories = append(histories, drawHistory(r, len(histories), rows, batchedSkills))
	}
	histories[5].Item[1200] = histories[5].Item[0]
	for row := 1; row < 1200; row++ { // trimming forgets the first answer's item
		if histories[5].Item[row] == histories[5].Item[0] {
			histories[5].Item[row] = 0
		}
	}
	histories = append(histories, drawHistory(r, len(histories), batchedHistory, batchedSkills+1))
	for range 40 {
		histories = append(histories, drawHistory(r, len(histories), 1+r.IntN(2*batchedHistory), batchedSkills))
	}
	for name, test := range map[string]struct {
		clocks int
		floor  bool
		change func(*checkpoint.Model)
	}{
		"two clocks":  {clocks: kernels.TwoClocks, floor: true},
		"one clock":   {clocks: kernels.OneClock, floor: true},
		"no floor":    {clocks: kernels.TwoClocks},
		"no clock":    {clocks: kernels.NoClock},
		"resets":      {kernels.OneClock, true, func(m *checkpoint.Model) { m.CarriesStates = false }},
		"uncorrected": {kernels.OneClock, true, func(m *checkpoint.Model) { m.CorrectsStudents = false }},
		"skills only": {kernels.OneClock, true, func(m *checkpoint.Model) { m.SkillsOnly = true }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, m, c := servedModel(test.clocks, test.floor)
			if test.change != nil {
				test.change(&m)
			}
			c.Tested = traintest.Pack(histories...)
			want := replayEachAnswer(t, p, m, c)
			for _, threads := range []int{1, 3} {
				got, err := c.PredictAsReplica(p, m, "", threads, true)
				if err != nil {
					t.Fatal(err)
				}
				checkSameBits(t, "by item", got.ByItem, want.ByItem)
				checkSameBits(t, "by skill", got.BySkill, want.BySkill)
			}
		})
	}
}

func TestReplicaBatch_CollectsShortHistoriesOnKnownSkills(t *testing.T) {
	t.Parallel()
	p, m, c := servedModel(kernels.OneClock, true)
	r := rand.New(rand.NewPCG(1, 2))
	err := replayAll(p, m, "", 1, c.Window, 1, func(player replayer, _ int) {
		b := replicaBatch{rows: newRowReader(p.Shape, m, c.Skills, c.ItemNames), player: player}
		for _, test := range []struct {
			rows, skills int
			want         bool
		}{{999, batchedSkills, true}, {1001, batchedSkills, false}, {100, batchedSkills + 1, false}} {
			if got := b.canCollect(new(drawHistory(r, 0, test.rows, test.skills))); got != test.want {
				t.Errorf("%d answers on %d skills: got %t, want %t", test.rows, test.skills, got, test.want)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}

func BenchmarkPredictAsReplica(b *testing.B) {
	const students = 1000
	p, m, c := servedModel(kernels.TwoClocks, true)
	r := rand.New(rand.NewPCG(1, 2))
	var histories []dataplane.History
	for k := range students {
		histories = append(histories, drawHistory(r, k, batchedHistory, batchedSkills))
	}
	c.Tested = traintest.Pack(histories...)
	b.Run("batches", func(b *testing.B) {
		for b.Loop() {
			if _, err := c.PredictAsReplica(p, m, "", 1, true); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("replay", func(b *testing.B) {
		for b.Loop() {
			replayEachAnswer(b, p, m, c)
		}
	})
}
