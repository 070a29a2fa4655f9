package systemtest

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestJobInit_DefaultTemplateGrowsByOneLinePerStep(t *testing.T) {
	t.Parallel()
	log := write(t, "latin.csv", "student,skill,correct,time\nann,add,1,1\n")
	text := cohort(t, "", unreachable, "job", "init", "--from", log).out
	for _, key := range []string{"mask:", "cross_validate:", "tune:", "promote:", "deploy:"} {
		if !strings.Contains(text, "# "+key) {
			t.Fatalf("the template lacks a line for %s\n%s", key, text)
		}
		text = strings.Replace(text, "# "+key, key, 1)
		s, err := jobfile.ParseSpec("job.yaml", []byte(text))
		warnings := jobfile.Warnings([]byte(text), time.Time{})
		if err != nil || len(warnings) > 0 || s.Register.Model != "latin" {
			t.Errorf("with %s got the model %q, warnings %q and error %v; want only the model latin", key, s.Register.Model, warnings, err)
		}
	}
}

func TestTrainJob_ErrorsGiveTheLinesToChange(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	run := func(stdin string, args ...string) outcome { return cohort(t, stdin, env, args...) }
	log := filepath.Join(t.TempDir(), "events.csv")
	run("", "data", "simulate", "--students", "100", "--skills", "4", log).expect(t, 0, "")
	job := "name: latin\ndata: {events: " + log + "}\nmodel: {hidden: 8, embed: 8}\ntrain: {epochs: 1}\n"
	for _, verb := range []string{"validate", "run"} {
		run(job, "job", verb, "-").expect(t, 0, "warning: model.kind")
	}

	quotedLine := regexp.MustCompile(`"(\w+: [^"]+)"`)
	for _, args := range [][]string{{"model", "export", "latin", "--file", log + ".weights"}, {"tune", "show", "latin"}} {
		failed := run("", args...)
		failed.expect(t, 4, "run it again")
		for _, line := range quotedLine.FindAllStringSubmatch(failed.err, -1) {
			job += line[1] + "\n"
		}
		run(job, "job", "run", "-").expect(t, 0, "")
		run("", args...).expect(t, 0, "")
	}
}
