package gateway

import (
	"fmt"
	"testing"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/advice"
	"cohort/dataplane/support/host"
)

// BenchmarkLearningOutcomes measures the CPU time to trace one attempt of a student with 100 skills, with and without counting.
func BenchmarkLearningOutcomes(b *testing.B) {
	answers := make([]attempts.Answer, 100)
	for k := range answers {
		answers[k].Skill = fmt.Sprint("skill", k)
	}
	student := advice.NewCourse(nil, nil).NewStudent()
	addAnswers(student, answers)
	m := newMetrics()
	measure := func(name string, trace func()) {
		b.Run(name, func(b *testing.B) {
			start := host.CPUTime()
			for b.Loop() {
				trace()
			}
			b.ReportMetric(float64(host.CPUTime()-start)/float64(b.N), "cpu-ns/op")
		})
	}
	measure("uncounted", func() { addAnswers(student.Clone(), answers[:1]) })
	measure("counted", func() { m.addOutcomes("m", 1, addFreshAnswers(student.Clone(), answers[:1], 1, nil)) })
}
