package systemtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

func TestScoreJob_TakesTheModelsMaskKey(t *testing.T) {
	t.Parallel()
	const modelKey, ownKey = "the secret of the course", "the secret of the scoring job"
	maskSection := func(key string) string { return fmt.Sprintf("mask: {key: %q}\n", "file:"+write(t, "key", key)) }
	s := startScoringCluster(t, 1, scoringLog(), "first", maskSection(modelKey)+"model: {kind: rekt}")
	api := s.cluster.Client("test")
	defer api.Close()
	if _, err := api.SendAttempts(t.Context(), "", "ida", []wire.Attempt{{ID: "a1", Item: "q1", Skill: "add"}}); err != nil {
		t.Fatal(err)
	}
	log := write(t, "new.csv", "user_id,problem_id,skill_id,correct,order_id\nida,q1,add,1,1\nleo,q1,add,0,2\n")
	file := fmt.Sprintf("data: {events: %q}\n", log)
	const attempts = "source: {kind: attempts}\n"
	for _, c := range []struct{ name, input, key string }{
		{"file", file, modelKey},
		{"file", file + maskSection(ownKey), ownKey},
		{"scheduled", file + "schedule: " + dailyAt(0), modelKey},
		{"attempts", attempts + maskSection(ownKey), ownKey},
		{"attempts", attempts, modelKey},
		{"lake", fmt.Sprintf("source: {kind: lake, lake: {url: %q}}", filepath.Dir(log)), mask.DefaultKey},
	} {
		s.run("job", "run", write(t, "score.yaml", "name: "+c.name+"\nkind: score\nscore: {model: tutor}\n"+c.input))
		s.checkMaskKey(c.name, "ida", c.key)
	}

	s.run("student", "forget", "leo", "--wait", "--mask-key", "file:"+write(t, "key", modelKey), "--mask-key", "file:"+write(t, "key", ownKey))
	s.run("schedule", "trigger", "scheduled")
	s.run("job", "wait", "scheduled")
	s.checkMaskKey("scheduled", "ida", modelKey)
}

func (s *scoringCluster) checkMaskKey(job, student, key string) {
	s.t.Helper()
	_, got := s.get("/v1/jobs/" + job + "/scores?format=csv")
	if want := mask.New([]byte(key)).Mask(student); !strings.Contains(string(got), want) {
		s.t.Errorf("job %s: got the scores %q, want a student who is masked with %q", job, got, key)
	}
}
