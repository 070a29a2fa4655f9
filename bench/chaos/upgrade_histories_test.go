package chaos

import (
	"fmt"
	"os"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

const historyStudents = 60

// growingLog returns a log in which each student from first on has the given number of answers.
func growingLog(first, answers int) [][]string {
	rows := [][]string{{"user_id", "problem_id", "skill_id", "correct", "time", "row"}}
	for student := first; student < historyStudents; student++ {
		for k := range answers {
			isCorrect := k%5+student%3 > 2
			rows = append(rows, []string{
				fmt.Sprint("s", student), fmt.Sprint("q", k%5), "add", fmt.Sprint(isCorrect), fmt.Sprintf("2025-01-01 10:%02d:00", k), fmt.Sprint(k),
			})
		}
	}
	return rows
}

// During the upgrade, an erasure's retraining and a canary with newer data share the traffic.
func TestUpgrade_KeepsEveryStudentsAnswers(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	c := startAlgebraCourse(t, binaryBefore(t), growingLog(1, 1))
	run := func(rows [][]string, keys string) {
		path := writeAlgebraJob(t, rows)
		text, err := os.ReadFile(path)
		c.check(err)
		c.check(os.WriteFile(path, append(text, keys...), 0o600))
		c.do("job", "run", path, "-q")
	}
	const declined = "gates: {auc: 0, accuracy: 0, improvement: 0.9}\n"
	run(growingLog(0, 20), "gates: {auc: 0, accuracy: 0, improvement: 0}\n")
	c.do("student", "forget", "s0", "--yes", "-q")
	c.awaitVersion(2)
	run(growingLog(1, 25), declined)
	c.startCanary(3)
	for student := range c.practised {
		_, err := c.API.SendAttempts(t.Context(), "algebra", student, []wire.Attempt{{ID: "live", Skill: "add", Item: "q1"}})
		c.check(err)
	}
	c.expectAnswers(map[int]uint64{2: 26, 3: 26})

	c.restart(binary(t))
	c.expectAnswers(map[int]uint64{2: 26, 3: 26})
	c.do("operator", "upgrade", "finish")
	c.expectAnswers(map[int]uint64{2: 26, 3: 26})
	c.do("deploy", "rollback", "algebra", "-q")
	c.expectAnswers(map[int]uint64{2: 26})
	run(growingLog(1, 30), declined)
	c.expectAnswers(map[int]uint64{2: 31})
}

// startCanary gives a version half of the traffic, until a user moves it.
func (c *algebraCourse) startCanary(version int) {
	ctx := c.b.Context()
	request := wire.DeployRequest{Version: version}
	request.Spec.Replicas = 1
	request.Spec.Strategy = "blue-green"
	_, err := c.API.StartDeployment(ctx, "algebra", request)
	c.check(err)
	routes := []wire.Route{{Version: version - 1, Percent: 50}, {Version: version, Percent: 50}}
	poll.UntilNoError(c.b, "the canary", func() error {
		_, err := c.API.MoveTraffic(ctx, "algebra", wire.TrafficRequest{Routes: routes})
		return err
	})
}

// expectAnswers waits until exactly the given versions serve, and checks the number of answers of each of their students.
func (c *algebraCourse) expectAnswers(byVersion map[int]uint64) {
	c.b.Helper()
	poll.UntilNoError(c.b, "the versions to serve", func() error {
		serving := map[int]bool{}
		for student := range c.practised {
			view, err := c.API.Student(c.b.Context(), "algebra", student)
			if err != nil {
				return err
			}
			if view.Model == nil || byVersion[view.Model.Version] == 0 {
				return fmt.Errorf("student %s has the model %+v: %s", student, view.Model, view.Why)
			}
			if want := byVersion[view.Model.Version]; view.Answers != want {
				c.b.Fatalf("version %d serves %d answers of student %s, want %d", view.Model.Version, view.Answers, student, want)
			}
			serving[view.Model.Version] = true
		}
		if len(serving) != len(byVersion) {
			return fmt.Errorf("only the versions %v serve", serving)
		}
		return nil
	})
}
