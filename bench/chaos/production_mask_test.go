package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/dataplane/support/tiertest"
)

func TestProduction_MasksAGeneratedJobWithItsKey(t *testing.T) {
	tiertest.SkipRepetition(t, "TestSubmit_ChoosesTheMaskKey")
	p := newProduction(t)
	nodes := []string{"c1", "c2", "c3", "w1"}
	start := func() {
		p.start(nodes...)
		p.awaitOneCluster()
		p.logIn()
	}
	start()
	p.awaitWorker()
	p.cohort("data", "simulate", "log.csv", "--students", "200", "--skills", "4")
	run := func(job string) {
		p.must(os.WriteFile(filepath.Join(p.dir, "job.yaml"), []byte(job), 0o600))
		p.cohort("job", "run", "job.yaml")
	}
	job := p.cohort("job", "init", "--from", "log.csv") + "\nschedule: '@yearly'\n"
	run(job)

	_, key, _ := strings.Cut(p.read("worker.env"), "MASK_KEY=")
	p.must(os.WriteFile(filepath.Join(p.dir, "mask.key"), []byte(key), 0o600))
	isExported := func(student, key string) bool {
		p.cohort("data", "export", "log", "--to", "answers.csv")
		return strings.Contains(p.read("answers.csv"), strings.TrimSpace(p.cohort("student", "mask", "--key", key, student)))
	}
	awaitHistory := func(student string) {
		p.await("the history of student "+student, func() error {
			text, err := p.request("c2", "/v1/students/"+student)
			if err == nil && strings.Contains(text, `"answers":0`) {
				err = fmt.Errorf("got %s, want the answers of the log", text)
			}
			return err
		})
	}
	if isExported("1", "public") {
		t.Error("the export has a public pseudonym")
	}
	if !isExported("1", "file:mask.key") {
		t.Error("the export lacks the pseudonym of the cluster's key")
	}
	deployed := strings.NewReplacer("  # promote:", "  promote:", "# deploy:", "deploy:").Replace(job)
	run(deployed + "gates: {auc: 0, accuracy: 0, improvement: 0}\n")
	awaitHistory("1")

	t.Log("an erasure finds the student")
	p.cohort("student", "forget", "1", "--yes")
	p.await("the retrained model", func() error {
		_, err := p.onClient(binary(t), "model", "show", "log@3")
		return err
	})
	if isExported("1", "file:mask.key") {
		t.Error("the export has the erased student")
	}

	t.Log("a restored cluster continues with the key")
	p.cohort("operator", "snapshot", "save", "saved/")
	p.kill(nodes...)
	p.wipe(nodes...)
	start()
	p.cohort("operator", "snapshot", "restore", "saved/")
	p.awaitWorker()
	awaitHistory("2")
	p.cohort("schedule", "trigger", "log")
	if !isExported("2", "file:mask.key") {
		t.Error("after the restore, the export lacks the pseudonym of the cluster's key")
	}
}
