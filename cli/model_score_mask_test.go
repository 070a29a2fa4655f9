package cli_test

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/client"
	"cohort/dataplane/mask"
)

func TestScoreJob_TakesTheModelsMaskKey(t *testing.T) {
	t.Parallel()
	const modelKey, ownKey = "the secret of the course", "the secret of the scoring job"
	maskSection := func(key string) string { return fmt.Sprintf("mask: {key: %q}\n", "file:"+write(t, "key", key)) }
	s := startScoringCluster(t, 1, scoringLog(), "first", maskSection(modelKey)+"model: {kind: rekt}")
	s.recordAnswer()
	log := write(t, "new.csv", "user_id,problem_id,skill_id,correct,order_id\nida,q1,add,1,1\n")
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
		if got, want := s.download(c.name), mask.New([]byte(c.key)).Mask("ida"); !strings.Contains(got, want) {
			t.Errorf("%s\ngot the scores %q, want the student %s", c.input, got, want)
		}
	}
}
