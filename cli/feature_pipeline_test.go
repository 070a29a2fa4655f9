package cli_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane/source/kafka/kafkatest"
)

// answersAmongLogins returns 60 answers of six students as JSON, each after a login.
func answersAmongLogins(login string) (records []string) {
	for n := range 60 {
		const answer = `{"type":"answer","user_id":"u%d","problem_id":"q%d","skill_id":"k","correct":%t,"order_id":%d}`
		records = append(records, login, fmt.Sprintf(answer, n%6, n%5, n%7 > 2, n+1))
	}
	return records
}

func wantOutput(t *testing.T, o outcome, code int, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if o.code != code || !strings.Contains(o.out+o.err, part) {
			t.Errorf("got %+v, want the exit code %d and %q", o, code, part)
		}
	}
}

func TestFeaturePipeline_ReadsAnswersAmongLogins(t *testing.T) {
	t.Parallel()
	const (
		login     = `{"type":"login","user_id":"u1","order_id":1}`
		nullLogin = `{"type":"login","user_id":"u1","order_id":1,"skill_id":null,"correct":null}`
		filter    = "data.filter=[{column: type, keep: [answer]}]"
	)
	url := startCluster(t, 1).URL()
	broker := kafkatest.NewBroker(t)
	run := func(name, source string, flags ...string) outcome {
		file := write(t, "job.yaml", "kind: features\nname: "+name+"\n"+source)
		return cohort(t, "", nil, append([]string{"job", "run", file, "--addr", url}, flags...)...)
	}
	for topic, other := range map[string]string{"absent": login, "empty": nullLogin} {
		broker.Create(t, topic, 1)
		broker.Send(t, topic, 0, answersAmongLogins(other)...)
		source := fmt.Sprintf("source: {kind: kafka, kafka: {brokers: [%q], topics: [%s]}}", broker.Brokers[0], topic)
		wantOutput(t, run(topic, source), 3, "select the answers with data.filter")
		wantOutput(t, run(topic, source, "--set", filter), 0, "60 rows, type is excluded", "features of 6 students")
		broker.Send(t, topic, 0, other) // a night with only a login
		wantOutput(t, run(topic, source, "--set", filter), 0, "61 rows, type is excluded", "features of 6 students")
	}
	export := fmt.Sprintf("data: {events: %q}", write(t, "topic.jsonl", strings.Join(answersAmongLogins(login), "\n")))
	wantOutput(t, run("export", export), 3, "select the answers with data.filter")
	wantOutput(t, run("export", export, "--set", filter), 0, "60 rows, type is excluded")
	if o := run("export", export, "--set", filter, "--set", "validate.min_events=99"); o.code != 3 || strings.Contains(o.err, "logins") {
		t.Errorf("got %+v, want a failed gate without advice about other events", o)
	}
}

func TestJobInit_WritesFeaturePipelineForLog(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1, "cp").URL()
	log := write(t, "term.jsonl", strings.Join(answersAmongLogins(""), "\n"))
	text := cohort(t, "", nil, "job", "init", "features", "--from", log).out
	// The names of the omitted stages are free.
	text += "stages: [{name: train, kind: exec, exec: {command: [cp, a, b], inputs: [{name: a, from: features/features}], outputs: [b]}}]\n"
	key := "mask.key=file:" + write(t, "key", strings.Repeat("secret", 8))
	wantOutput(t, cohort(t, "", nil, "job", "run", write(t, "job.yaml", text), "--set", key, "--addr", url), 0, "features of 6 students")
	wantOutput(t, cohort(t, "", nil, "job", "status", "term-features", "--addr", url), 0, "train", "cohort feature export")
}
