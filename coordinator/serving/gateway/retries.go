package gateway

import (
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/progress"
	"cohort/dataplane"
)

// forEachRetry calls do with the index of each retry in answers[preceding:]. answers is a result of sincePreviousSubmission.
func forEachRetry(answers []attempts.Answer, preceding int, do func(index int)) {
	var retries progress.Retries[progress.Question]
	var previous dataplane.Moment
	isRetry := false
	for k := range answers {
		if !answers[k].Again {
			answer := evidenceOf(&answers[k])
			isRetry = retries.Add(answer.Try(previous))
			previous = answer.Moment
		}
		if isRetry && k >= preceding {
			do(k - preceding)
		}
	}
}

// sincePreviousSubmission returns the answers at the positions [from, to), and enough earlier answers to include the whole
// submission before that of the first answer.
func (t *timeline) sincePreviousSubmission(from, to uint64) ([]attempts.Answer, error) {
	if from == to {
		return nil, nil
	}
	for back := min(from, 2); ; back = min(from, 4*back) {
		answers, err := t.answers(from-back, to)
		if err != nil {
			return nil, err
		}
		starts := 0 // of submissions
		for k := range back {
			if !answers[k+1].Is(answers[k].Moment) {
				starts++
			}
		}
		if starts >= 2 || back == from {
			return answers, nil
		}
	}
}
