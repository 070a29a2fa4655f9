package extract

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/kafka/kafkatest"
)

func TestExtract_WarnsOfChangesInXAPIStatements(t *testing.T) {
	t.Parallel()
	type run struct {
		code             int
		fresh            bool
		site, objectType string
		events           int64
		want             string // a part of the warnings, or "" if there must be none
	}
	current := currentVersion(stagekind.Extract)
	for name, runs := range map[string][]run{
		"a second site in a later increment": {
			{current, true, "east", "Activity", 1, ""},
			{current, false, "east", "Activity", 2, ""},
			{current, false, "west", "Activity", 3, "several sites"},
			{current, true, "west", "Activity", 4, "several sites"},
		},
		"a parent statement before the upgrade": {
			{checkedRules, true, "east", "GroupActivity", 1, ""},
			{current, false, "east", "Activity", 2, outdatedRulesWarning},
			{current, true, "east", "Activity", 2, changedRulesWarning},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newStageRunner(t)
			broker := kafkatest.NewBroker(t)
			broker.Create(t, "a", 1)
			s := wire.ExtractSettings{Source: jobfile.SourceSpec{Kind: "kafka", Kafka: settings.Kafka{Brokers: broker.Brokers, Topics: []string{"a"}}}}
			s.Columns = settings.Columns{Student: "actor.account.name", Skill: "object.id", Correct: settings.Correct{Column: "result.success"}, Time: "timestamp"}
			encoded, err := json.Marshal(s)
			if err != nil {
				t.Fatal(err)
			}
			var last string
			p.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
			for k, r := range runs {
				broker.Send(t, "a", 0, fmt.Sprintf(`{"actor":{"account":{"homePage":%q,"name":"17"}},"verb":{"id":"evaluated"},`+
					`"object":{"id":"q","objectType":%q},"result":{"success":true},"timestamp":%d}`, r.site, r.objectType, 1_700_000_000+k))
				stage := wire.Stage{Kind: stagekind.Extract, Settings: encoded, Code: r.code}
				a := wire.Assignment{Level: wire.FeatureLevel, Previous: last, Stage: stage}
				if !r.fresh {
					a.Stored = storedWith(last, encoded)
				}
				done, err := allTasks().Run(t.Context(), p.env, a)
				if err != nil {
					t.Fatal(err)
				}
				last = done.Outputs["extraction"]
				var result map[string]extractResult
				if err := json.Unmarshal(done.Result, &result); err != nil {
					t.Fatal(err)
				}
				d := result["dataset"]
				got := strings.Join(d.Warnings, "\n")
				if d.Events != r.events || d.Students != 1 || !strings.Contains(got, r.want) || (r.want == "" && got != "") {
					t.Errorf("run %d: got %d events of %d students and the warnings %q, want %+v", k, d.Events, d.Students, got, r)
				}
			}
		})
	}
}
