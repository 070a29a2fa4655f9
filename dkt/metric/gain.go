package metric

// minAnalyticStudents is the number of students from which the analytic interval of a gain agrees with the bootstrap.
const minAnalyticStudents = 100

// Compare returns the gain with its interval. From 100 students on, the interval is analytic (see Influence), and Gain.Resamples is
// 0. With fewer students, Compare is Bootstrap. Only students with an answer count.
func (p Paired) Compare(seed uint32, resamples int) (Gain, error) {
	r, err := p.NewResampler()
	if err != nil {
		return Gain{}, err
	}
	students := countDistinct(p.Student, r.students)
	if students < minAnalyticStudents {
		return GainInterval(r.gain, r.Resample(seed, 0, resamples), resamples)
	}

	// By the delta method, a student's influence on the ratio c/b of two AUCs is (Δc − Δb·c/b)/b.
	candidate := r.models.candidate.influence(r.students)
	baseline := r.models.baseline.influence(r.students)
	ratio := candidate.AUC / baseline.AUC
	squares := 0.0
	for k, own := range candidate.Students {
		d := (own - float64(ratio*baseline.Students[k])) / baseline.AUC
		squares += float64(d * d)
	}
	margin := marginOf(squares, students)
	return Gain{Gain: r.gain, Low: r.gain - margin, High: r.gain + margin}, nil
}

// countDistinct returns the number of distinct values among numbers, which must lie in [0, limit).
func countDistinct(numbers []int32, limit int) (count int) {
	seen := make([]bool, limit)
	for _, number := range numbers {
		if !seen[number] {
			seen[number] = true
			count++
		}
	}
	return count
}
