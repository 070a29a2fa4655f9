package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/wire"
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

func TestFeaturePipeline_KeepsExpiredAnswersWhenLoginsAreFiltered(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	broker := kafkatest.NewBroker(t)
	const login = `{"type":"login","user_id":"u1"}`
	records := answersAmongLogins(login)
	for topic, filter := range map[string]string{"type": "{column: type, keep: [answer]}", "correct": `{column: correct, drop: [""]}`} {
		job := fmt.Sprintf("kind: features\nname: %s\nsource: {kind: kafka, kafka: {brokers: [%q], topics: [%[1]s]}}\n", topic, broker.Brokers[0])
		run := func(flags ...string) outcome {
			return cohort(t, job, nil, append([]string{"job", "run", "-", "-o", "json", "--addr", url}, flags...)...)
		}
		wantEvents := func(o outcome, want int) {
			t.Helper()
			if got := extractCountsOf(t, final(t, o)); o.code != 0 || got.Events != want || got.Lost != 0 {
				t.Fatalf("got %+v and the exit code %d, want %d events", got, o.code, want)
			}
		}
		broker.Create(t, topic, 1)
		broker.Send(t, topic, 0, records[:100]...)
		wantOutput(t, run(), 3, "data.filter")
		broker.Retain(t, topic, 0, 40)

		job += "data: {filter: [" + filter + "]}\n"
		wantOutput(t, run(), 8, "cannot be applied to 20 earlier answers", "source.accept_gap=true")
		wantEvents(run("--set", "source.accept_gap=true"), 50)
		broker.Send(t, topic, 0, records[100:]...)
		wantEvents(run(), 60)
	}
}

func TestFeaturePipeline_SelectsSetOfNewestRegularRun(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, 1)
	api := cluster.Client("test")
	defer api.Close()
	run := func(args ...string) wire.JobView {
		return final(t, cohort(t, "", nil, append(args, "-o", "json", "--addr", cluster.URL())...))
	}
	submit := func(answers int, flags ...string) wire.JobView {
		log := write(t, "log.jsonl", strings.Join(answersAmongLogins("")[:2*answers], "\n"))
		file := write(t, "job.yaml", fmt.Sprintf("kind: features\nname: daily\ndata: {events: %q}", log))
		return run(append([]string{"job", "run", file}, flags...)...)
	}
	experiment := func(answers int) wire.JobView { return submit(answers, "--set", "validate.drift=false") }
	wantCurrent := func(after string, want wire.JobView) {
		t.Helper()
		if got, err := api.Feature(t.Context(), "daily"); err != nil || got.ID != outputOf(want, "features", "features") {
			t.Errorf("after %s: got the set of job %s (%v), want the set of job %s", after, got.Job, err, want.ID)
		}
	}
	wantCurrent("the first experiment", experiment(30))
	wantCurrent("the second experiment", experiment(40))
	old := submit(40)
	experiment(30)
	wantCurrent("a cached experiment", old)
	newest := submit(50)
	experiment(60)
	wantCurrent("an experiment", newest)
	run("job", "retry", old.ID, "--from", "features")
	wantCurrent("a retry of an older run", newest)
}
