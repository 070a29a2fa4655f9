package stage

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/exclusion"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/settings"
)

// logWithWrongKey returns a log in which q17 is marked the wrong way round.
func logWithWrongKey() string {
	r := rand.New(rand.NewPCG(1, 2))
	var text strings.Builder
	text.WriteString("user,problem,skill,correct,time\n")
	for student := range 600 {
		ability := 8 * (r.Float64() - 0.5)
		for item := range 20 {
			isRight := r.Float64() < 1/(1+math.Exp(-ability))
			fmt.Fprintf(&text, "s%d,q%d,k%d,%t,%d\n", student, item, item%4, isRight != (item == 17), 1770000000+3600*student+60*item)
		}
	}
	return text.String()
}

func TestValidate_AcceptsTheAnswersThatItsBaselineHasExcluded(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	b.at = 1_780_000_000_000
	columns := jobfile.Columns{Student: "user", Item: "problem", Skill: "skill", Correct: jobfile.Correct{Column: "correct"}, Time: "time"}
	extraction := wire.ExtractSettings{ImportSettings: wire.ImportSettings{Name: "g", File: "g.csv", Columns: columns}}
	extracted, err := b.run(stagekind.Extract, extraction, map[string]string{"events": b.put(logWithWrongKey())})
	if err != nil {
		t.Fatal(err)
	}
	s := wire.ValidateSettings{Name: "g", Spec: settings.DefaultValidate(), Columns: columns}
	restoring, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	s.Exclude = exclusion.Set{"q17": b.at * 1000}
	baseline, err := b.run(stagekind.Validate, s, extracted.Outputs)
	if err != nil {
		t.Fatal(err)
	}

	a := wire.Assignment{Task: wire.Task{ID: "job/stage/0", Attempt: 1}, At: b.at, Level: featurelevel.Newest}
	a.Stage = wire.Stage{Job: "job", Name: "stage", Kind: stagekind.Validate, Settings: restoring}
	a.Stage.Code = stagekind.VersionAt(stagekind.Validate, featurelevel.Newest)
	a.Stage.Inputs = map[string]string{"extraction": extracted.Outputs["extraction"], "accepted": baseline.Outputs["dataset"]}
	a.BaselineExclusions = exclusion.Set{"q3": b.at * 1000}
	if _, err := allTasks().Run(t.Context(), b.env, a); !isGate(err, "drift.answer_rate") {
		t.Errorf("new answers with a wrong key: got %v, want a failed drift check", err)
	}
	a.BaselineExclusions = s.Exclude
	if _, err := allTasks().Run(t.Context(), b.env, a); err != nil {
		t.Errorf("restored answers: got %v, want no error", err)
	}
}
