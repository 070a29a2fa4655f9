package main

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// The API has only the real clock, so the students start in the past, and every question follows a pause. The first
// student's pauses shrink to hours. The second student's are long enough for reviews.
//
// The test sends too few attempts for the log to be sealed, so item difficulties get no online updates.
func TestAdviser_ChoosesSameQuestionsAsAPI(t *testing.T) {
	t.Parallel()
	tested := []*world{forgettingWorld(), guessingWorld()}
	answers := tiertest.Pick(40, 150)
	if testing.Short() {
		tested = tested[:1]
		answers = 40
	}
	api := connect(t)
	for _, w := range tested {
		trained := mustTrain(t, api, w, 60)
		deploy(t, api, w.name)
		for _, a := range []arm{skillsArm, itemsArm, noAfterArm} {
			for _, daysAgo := range []int{(answers + answersPerDay - 1) / answersPerDay, 90} {
				s := newSession(w, fmt.Sprintf("%s-%d", a, daysAgo), time.Now().Unix()-int64(daysAgo)*day)
				p := &comparedAdviser{adviser: a.newPolicy(s, trained).(*adviser), api: api, model: w.name}
				if err := s.follow(t.Context(), p, answers); err != nil {
					t.Errorf("%s: %v", w.name, err)
				}
			}
		}
	}
}

// deploy starts a replica of a model, and waits until it is serving.
func deploy(t *testing.T, api *client.Client, model string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	if _, err := api.StartDeployment(ctx, model, wire.DeployRequest{Auto: true}); err != nil {
		t.Fatal(err)
	}
	var deployment wire.DeploymentView
	for index := uint64(0); deployment.Status != wire.Live; {
		var err error
		if deployment, index, err = api.Deployment(ctx, model, index, time.Second); err != nil {
			t.Fatal(err)
		}
	}
}

// comparedAdviser follows the API, and fails if the adviser chooses another question.
type comparedAdviser struct {
	*adviser
	api   *client.Client
	model string
}

func (c *comparedAdviser) next(ctx context.Context, history []answer, _ int64) (question, error) {
	if err := c.sendLast(ctx, history); err != nil {
		return question{}, err
	}
	c.read(history)
	sent := time.Now().UnixMilli()
	want, err := c.askAPI(ctx)
	if err != nil {
		return question{}, err
	}
	// The gateway read its clock at an unknown moment of the request.
	var got question
	for now := time.Now().UnixMilli(); now >= sent; now-- {
		if got, err = c.choose(ctx, time.UnixMilli(now)); err != nil || got == want {
			return got, err
		}
	}
	return got, fmt.Errorf("got %+v, want the API's choice %+v", got, want)
}

func (c *comparedAdviser) sendLast(ctx context.Context, history []answer) error {
	if len(history) == 0 {
		return nil
	}
	last := history[len(history)-1]
	_, err := c.api.SendAttempts(ctx, c.model, c.id, []wire.Attempt{{
		ID:    fmt.Sprintf("%s-%s-%d", c.model, c.id, len(history)),
		Skill: last.named().Skill, Item: last.named().Item, Correct: last.correct, Time: last.time * 1e6, Options: last.options,
	}})
	return err
}

func (c *comparedAdviser) askAPI(ctx context.Context) (question, error) {
	reply, err := c.api.NextQuestion(ctx, c.model, c.id, c.requests[0].NextRequest)
	if err != nil {
		return question{}, err
	}
	if reply.Next == nil {
		return question{}, errors.New("the API chose no question: " + reply.Reason)
	}
	return c.requests[0].numbers[reply.Next.Question], nil
}
