package serve_test

import (
	"fmt"
	"math"
	"math/rand/v2"

	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// ofRandomRules makes storeModel store a ReKT model with a random shape and random serving rules.
func ofRandomRules(r *rand.Rand) func(*storedModel) {
	return func(k *storedModel) {
		ofClocks(k)
		k.skills = []string{"0", "1", "2", "3", "4", "5"}
		s := rekt.NewShape(len(k.skills), len(k.items), pick(r, 32, 32, 32, 64))
		s.Clocks = pick(r, kernels.NoClock, kernels.OneClock, kernels.TwoClocks, kernels.TwoClocks)
		s.Floor = s.Clocks != kernels.NoClock && r.IntN(4) > 0
		k.params = drawParams(s)
		k.manifest.Window = pick(r, 200, 501, 502)
		k.mastered = pick(r, nil, &wire.MasteryPromise{Right: 0.7, From: []float64{0, r.Float64(), r.Float64(), r.Float64()}})
		k.describe = func(m *checkpoint.Model) {
			m.CorrectsStudents = r.IntN(4) > 0
			m.CarriesStates = r.IntN(3) > 0
			if s.Floor && r.IntN(2) > 0 {
				m.DefaultForgetting = &kernels.DefaultForgetting{Student: dayMillis, Skill: dayMillis, Item: -1, HalfLife: 9 * dayMillis}
			}
		}
	}
}

// irregularLog returns n answers with unknown skills and items, retries, missing times, and submissions of any size.
func irregularLog(r *rand.Rand, n int) []wire.StepAttempt {
	skills := pick(r, 1, 8, 8, 60, 5000)
	items := pick(r, 4, 50, 400, 5000)
	together := pick(r, 0, 0.2, 0.8, 0.995)
	correct := pick(r, 0.5, 0.8, 0.95)
	log := make([]wire.StepAttempt, n)
	now := int64(1e15)
	for k := range log {
		a := &log[k]
		a.Skill = fmt.Sprint(r.IntN(skills))
		a.Correct = r.Float64() < correct
		a.Simultaneous = r.Float64() < together
		a.Retry = r.IntN(10) == 0
		a.Elapsed = r.Int64N(20_000)
		if r.IntN(10) > 0 {
			a.Item = fmt.Sprint(r.IntN(items))
		}
		if !a.Simultaneous {
			now += int64(math.Pow(10, 5+7.8*r.Float64()))
		}
		if r.IntN(30) > 0 {
			a.Answered = now
		}
	}
	return log
}

// stepOf returns a request with the answers of a log from a position on, which asks for every field of a response.
func stepOf(student string, log []wire.StepAttempt, from int) wire.StepRequest {
	q := wire.StepRequest{Student: student, From: uint64(from), Attempts: log[from:], AlsoUncorrected: true}
	q.At = log[len(log)-1].Answered/1000 + int64(len(log)%4)*dayMillis
	for k := 0; k < len(log); k += 1 + len(log)/8 {
		q.Ask = append(q.Ask, wire.Question{Skill: log[k].Skill, Item: log[k].Item})
	}
	return q
}
