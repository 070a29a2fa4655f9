package systemtest

import (
	"fmt"
	"net/http"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

const plantedPipeline = `name: weekly
kind: pipeline
data: {events: %q, columns: {id: id, groups: [school], skill_name: title}, lookup: {file: %q, take: [title]}}
split: {file: %q, column: fold, test: 4, valid: 5}
model: {embed: 8, hidden: 8}
train: {workers: 2, batch: 8, epochs: 1}
tune: {trials: 2, epochs: 1, space: {train.lr: {values: [0.01, 0.02]}}}
cross_validate: {folds: 2}
gates: {auc: 0.01, accuracy: 0.01, improvement: 0, fold_spread: 0.9}
register: {model: dkt, promote: true}
stages:
- name: table
  kind: exec
  exec: {command: [sh, -c, 'grep ,a1, a.csv | tee row'], inputs: [{name: a.csv, from: validate/answers}], outputs: [row]}
- name: predicted
  kind: exec
  exec:
    command: [sh, -c, 'cat p row > both']
    inputs: [{name: p, from: evaluate/predictions}, {name: row, from: table/row}]
    outputs: [both]
`

const plantedCourse = `name: course
kind: pipeline
source: {kind: attempts}
data: {columns: {skill_name: title}, lookup: {file: %q, on: skill_id, take: [title]}}
model: {kind: rekt}
register: {model: course, promote: true, starter: true}
deploy: {replicas: 1}
`

const plantedScripts = `name: scripts
kind: graph
stages:
- {name: nothing, kind: noop}
- name: tidy
  kind: exec
  after: [nothing]
  exec: {command: [sh, -c, 'cat raw.csv raw.csv | tee twice.csv'], inputs: [{name: raw.csv, from: %q}], outputs: [twice.csv]}
- {name: fail, kind: exec, retries: -1, exec: {command: [sh, -c, 'cat in >&2; exit 3'], inputs: [{name: in, from: tidy/twice.csv}]}}
`

// plantedPredictor keeps all its training answers as its model, and prints them.
const plantedPredictor = `name: own
kind: pipeline
data: {events: %q}
model:
  kind: script
  predictor:
    stage: fit
    command:
    - sh
    - -c
    - |
      cat model; exec python3 -c 'import json, sys
      for line in sys.stdin:
          print(json.dumps({"p": [[0.5] * len(r["questions"]["skill"]) for r in json.loads(line)]}), flush=True)'
stages:
- {name: fit, kind: exec, exec: {command: [sh, -c, 'cp a.csv model'], inputs: [{name: a.csv, from: validate/answers}], outputs: [model]}}
register: {model: own}
gates: {auc: 0.01, accuracy: 0, improvement: 0}
`

// plantInModels runs the jobs that train, score and serve. The student is in their log, fold file, lookup file and attempts.
func (c *plantedCluster) plantInModels() {
	log, folds := exportedLog(c.student)
	names := fmt.Sprintf("skill_id,title,author\nk0,Sums,%s\nk1,Angles,\nk2,Areas,\n", c.student)
	c.keptAs[lake.Hash([]byte(names))] = "weekly: data.lookup.file"
	events := write(c.t, "log.csv", log)
	lookup := write(c.t, "names.csv", names)

	c.runJob(0, plantedPipeline, events, lookup, write(c.t, "folds.csv", folds))
	c.run("model", "reproduce", "dkt@1").expect(c.t, 0, "")
	c.runJob(0, "{name: trained, data: {events: %q}, model: {embed: 8, hidden: 8}, train: {epochs: 1}}", events)
	for _, student := range []string{c.student, "s1"} {
		c.send(http.MethodPost, "/v1/students/"+student+"/attempts", `{"id": "1", "skill": "k0", "correct": true}`)
	}
	c.runJob(0, plantedCourse, lookup)
	c.runJob(0, `{name: young, kind: pipeline, data: {events: %q}, model: {kind: rekt}, train: {epochs: 1},
  register: {model: young, promote: true, starter: true}}`, events)
	c.runJob(0, plantedPredictor, events)
	c.runJob(0, "{name: scored, kind: score, score: {model: dkt}, data: {events: %q}}", events)
	if got := c.get(c.admin, "/v1/students/"+c.student+"?model=course"); !strings.Contains(string(got), "k0") {
		c.t.Fatalf("knowledge state = %s, want the skill k0", got)
	}
}

// plantInUnusedRows stores files in which the student's rows never reach a dataset.
func (c *plantedCluster) plantInUnusedRows() {
	others, _ := exportedLog("s0")
	withRow := func(row string) string { return write(c.t, "log.csv", others+c.student+row+"\n") }
	c.runJob(0, "{name: filtered, kind: features, data: {events: %q, filter: [{column: school, keep: [north]}]}}",
		withRow(",q1,k1,1,9001,b1,south"))
	c.runJob(0, "{name: skipped, kind: import, data: {events: %q}}", withRow(",q1,,1,9002,b2,north"))
	c.run("data", "import", c.school(c.student+",q1,s1,perhaps,2024-03-01T09:01:00Z\n")).expect(c.t, 8, "perhaps")
	c.runJob(0, `{name: lake, kind: features, source: {kind: lake, lake: {url: %q}},
  data: {columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: timestamp}}}`, c.school(""))

	abandoned := "never submitted: " + c.student
	c.send(http.MethodPut, "/v1/blobs/"+lake.Hash([]byte(abandoned)), abandoned)
}

// plantInScripts runs commands that copy and print a local file with the student. The last command fails.
func (c *plantedCluster) plantInScripts() {
	raw := c.student + ",a row of a raw export\n"
	c.keptAs[lake.Hash([]byte(raw))] = "scripts: tidy: input raw.csv"
	c.keptAs[lake.Hash([]byte(raw+raw))] = "scripts: tidy: output twice.csv"
	c.runJob(8, plantedScripts, write(c.t, "raw.csv", raw))

	idle := write(c.t, "idle.yaml", "{name: idle, kind: graph, stages: [{name: idle, kind: idle}]}")
	c.run("job", "run", idle, "--detach").expect(c.t, 0, "")
	poll.Until(c.t, "the idle stage", func() bool { return c.listStartedKinds()[stagekind.Idle] })
	c.run("job", "stop", "idle").expect(c.t, 0, "")
}

func (c *plantedCluster) runJob(wantCode int, format string, args ...any) {
	c.t.Helper()
	file := write(c.t, "job.yaml", fmt.Sprintf(format, args...))
	if o := c.run("job", "run", file); o.code != wantCode {
		c.t.Fatalf("got %+v, want the exit code %d", o, wantCode)
	}
}

func (c *plantedCluster) send(method, path, body string) {
	c.t.Helper()
	r := must(http.NewRequestWithContext(c.t.Context(), method, "https://"+c.http[0]+path, strings.NewReader(body)))
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(c.admin))
	r.Header.Set("Content-Type", "application/json")
	response, err := c.client.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // read only
	if response.StatusCode >= http.StatusMultipleChoices {
		c.t.Fatalf("%s %s: status = %s, want success", method, path, response.Status)
	}
}

// listStartedKinds returns the kinds of the stages that have run.
func (c *plantedCluster) listStartedKinds() map[stagekind.Kind]bool {
	kinds := map[stagekind.Kind]bool{}
	var jobs []wire.JobView
	c.decode(c.get(c.admin, "/v1/jobs"), &jobs)
	for _, listed := range jobs {
		var j wire.JobView
		c.decode(c.get(c.admin, "/v1/jobs/"+listed.ID+"?stages=all"), &j)
		for _, s := range j.Stages {
			kinds[s.Kind] = kinds[s.Kind] || s.Started != 0
		}
	}
	return kinds
}
