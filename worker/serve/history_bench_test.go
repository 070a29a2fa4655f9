package serve_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/host"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/worker/serve"
)

const (
	courseSkills  = 200
	itemsPerSkill = 100
	dayMillis     = 86400e3
)

// ofCourse makes storeModel store a model with the default settings.
func ofCourse(k *storedModel) {
	s := rekt.NewShape(courseSkills, courseSkills*itemsPerSkill, 32)
	s.Clocks = kernels.TwoClocks
	s.Floor = true
	k.params = drawParams(s)
	k.manifest.Window = 200
	k.skills = nil
	for n := range s.Skills {
		k.skills = append(k.skills, fmt.Sprint("skill-", n))
	}
	for n := range s.Items {
		k.items = append(k.items, fmt.Sprint("item-", n))
		k.questions = append(k.questions, checkpoint.Question{Item: k.items[n], Excess: int64(n%7-3) * kernels.FixedOne, Variance: 5 * kernels.FixedOne})
	}
	k.mastered = &wire.MasteryPromise{Right: 0.8, From: []float64{0, 0.7, 0.65, 0.6}}
	k.describe = func(m *checkpoint.Model) {
		m.CorrectsStudents = true
		m.CarriesStates = true
		m.DefaultForgetting = &kernels.DefaultForgetting{Student: 10 * dayMillis, Skill: 10 * dayMillis, Item: -1, HalfLife: 60 * dayMillis}
	}
}

// courseLog returns n answers on the first skills of ofCourse. Each day has five answers on each of two skills.
func courseLog(n, skills int) []wire.StepAttempt {
	r := rand.New(rand.NewPCG(1, 0))
	log := make([]wire.StepAttempt, n)
	for k := range log {
		skill := k / 5 % skills
		log[k] = wire.StepAttempt{
			Skill: fmt.Sprint("skill-", skill), Item: fmt.Sprint("item-", skill*itemsPerSkill+r.IntN(itemsPerSkill)), Correct: r.IntN(4) > 0,
			Answered: 1000 * (1e12 + int64(k/10)*dayMillis + int64(k%10)*40e3), Elapsed: r.Int64N(30e3),
		}
	}
	return log
}

// stepper sends binary steps to a replica, without a network.
type stepper struct {
	replica           *serve.Replica
	request, response []byte
}

// send returns the response to a step that must succeed. The response is valid until the next step.
func (s *stepper) send(t testing.TB, q wire.StepRequest) []byte {
	s.request = wire.AppendStep(s.request[:0], &q)
	response, status, err := serve.RunBinaryStep(t.Context(), s.replica, s.request, s.response[:0])
	if err != nil || status != http.StatusOK {
		t.Fatalf("step from %d: got status %d, %s, %v; want 200", q.From, status, response, err)
	}
	s.response = response
	return response
}

// BenchmarkHistory_Cold measures the first attempt of a student whose state is not cached.
func BenchmarkHistory_Cold(b *testing.B) {
	c := storeModel(b, ofCourse).config(b)
	c.States = 16 << 20
	s := stepper{replica: startReplica(b, c)}
	student := 0
	for _, length := range []int{1800, 18_000} {
		for _, reported := range []int{1, length} {
			b.Run(fmt.Sprintf("answers=%d/reported=%d", length, reported), func(b *testing.B) {
				q := wire.StepRequest{Attempts: courseLog(length, courseSkills), AlsoUncorrected: true}
				q.Skip = uint64(length - reported)
				began := host.CPUTime()
				for b.Loop() {
					student++
					q.Student = strconv.Itoa(student)
					s.send(b, q)
				}
				b.ReportMetric(float64((host.CPUTime()-began).Microseconds())/float64(b.N), "cpu-us/op")
			})
		}
	}
}

// BenchmarkHistory_Warm measures a loop, which is an attempt with the default response and a request for the next question.
func BenchmarkHistory_Warm(b *testing.B) {
	const students, loops = 20, 20
	s := stepper{replica: startReplica(b, storeModel(b, ofCourse).config(b))}
	var candidates []wire.Question
	for _, a := range courseLog(20, 4) {
		candidates = append(candidates, wire.Question{Skill: a.Skill, Item: a.Item})
	}
	for _, c := range []struct{ length, skills int }{{20, 4}, {1800, 4}, {18_000, 4}, {1800, courseSkills}, {18_000, courseSkills}} {
		b.Run(fmt.Sprintf("answers=%d/skills=%d", c.length, c.skills), func(b *testing.B) {
			log := courseLog(c.length+loops, c.skills)
			var used time.Duration
			for b.Loop() {
				for student := range students {
					s.send(b, wire.StepRequest{Student: strconv.Itoa(student), Attempts: log[:c.length]})
				}
				began := host.CPUTime()
				for n := range students * loops {
					at := c.length + n/students
					s.sendLoop(b, strconv.Itoa(n%students), log[:at+1], candidates)
				}
				used += host.CPUTime() - began
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(used.Microseconds())/float64(b.N*students*loops), "cpu-us/loop")
		})
	}
}

// sendLoop sends the last answer of a log, and then asks for predictions of the candidates.
func (s *stepper) sendLoop(t testing.TB, student string, log []wire.StepAttempt, candidates []wire.Question) {
	last := uint64(len(log) - 1)
	s.send(t, wire.StepRequest{Student: student, From: last, Attempts: log[last:], AlsoUncorrected: true})
	s.send(t, wire.StepRequest{Student: student, From: last + 1, Ask: candidates, At: log[last].Answered/1000 + 2000, Brief: true, Masteries: []string{}})
}
