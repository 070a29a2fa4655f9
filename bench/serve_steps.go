package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"cohort/coordinator/wire"
)

// Items is the number of items in a benchmarked model. students is the number of students; they take turns answering.
const (
	Items    = 9000
	students = 500
)

// answerOf returns the benchmark's nth answer, together with its student and its index in that student's history.
func (s *Serving) answerOf(n int64) (student string, at int64, a wire.StepAttempt) {
	at = n / students
	code := s.codes[n%students][at%int64(s.asked.Length)]
	return strconv.FormatInt(n%students, 10), at, wire.StepAttempt{
		Skill: strconv.Itoa(int(code / 2)), Correct: code%2 == 1, Item: strconv.FormatInt((n*7919+int64(code))%Items, 10),
	}
}

// step sends the replica a student's next answer.
func (s *Serving) step(ctx context.Context, _ int) error {
	student, at, a := s.answerOf(s.steps.Add(1) - 1)
	body, err := json.Marshal(wire.StepRequest{Student: student, From: uint64(at), Attempts: []wire.StepAttempt{a}})
	if err != nil {
		return fmt.Errorf("encode step: %w", err)
	}
	return s.post(ctx, s.replica.Addr()+"/v1/step", body)
}

// attempt sends a student's next answer to the gateway, which stores it durably before it responds.
func (s *Serving) attempt(ctx context.Context, _ int) error {
	student, at, a := s.answerOf(s.attemptsSent.Add(1) - 1)
	body, err := json.Marshal(map[string]any{"id": strconv.FormatInt(at, 10), "skill": a.Skill, "correct": a.Correct, "item": a.Item})
	if err != nil {
		return fmt.Errorf("encode attempt: %w", err)
	}
	return s.post(ctx, s.gateway.addr+"/v1/students/"+student+"/attempts", body)
}
