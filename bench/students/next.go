package main

import (
	"context"
	"fmt"
	"strconv"

	"cohort/coordinator/wire"
)

// candidateSkills is the number of skills whose items a request for the next question lists.
const candidateSkills = 10

// nextRequests returns two requests for a student's next question: one with all skills and their prerequisites, and one
// with the items of the skills around the student's own.
func nextRequests(student int) [2]wire.NextRequest {
	bySkill := wire.NextRequest{After: map[string][]string{}}
	for skill := range skills {
		name := strconv.Itoa(skill)
		bySkill.Skills = append(bySkill.Skills, name)
		if skill%5 > 0 {
			bySkill.After[name] = []string{strconv.Itoa(skill - 1)}
		}
	}
	var byItem wire.NextRequest
	for k := range candidateSkills * itemsPerSkill {
		skill := (student + k/itemsPerSkill) % skills
		item := skill*itemsPerSkill + k%itemsPerSkill
		byItem.Items = append(byItem.Items, wire.Question{Skill: strconv.Itoa(skill), Item: "q" + strconv.Itoa(item)})
	}
	return [2]wire.NextRequest{bySkill, byItem}
}

// measureNext returns the mean cost of each of the nextRequests, for n students.
func (c *cluster) measureNext(ctx context.Context, n int, student func(k int) int) (means []float64, err error) {
	for kind := range nextRequests(0) {
		mean, _, err := c.costPerRead(ctx, traffic{}, n, func(ctx context.Context, k int) error {
			reply, err := c.API.NextQuestion(ctx, modelName, studentID(student(k)), nextRequests(student(k))[kind])
			if err == nil && reply.Next == nil {
				err = fmt.Errorf("%s got no next question: %s", reply.Student, reply.Reason)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		means = append(means, mean)
	}
	return means, nil
}
