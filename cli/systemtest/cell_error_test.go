package systemtest

import (
	"strings"
	"testing"
)

// If columns are swapped, the invalid value in an error message can be a student ID.
func TestDataImport_ErasureRedactsTheValueInAnError(t *testing.T) {
	t.Parallel()
	f := &forgetting{t: t}
	f.start()
	cohort(t, "", nil, "data", "import", write(t, "log.csv", "user,skill,correct,time\n1,sets,pupil-7,1\n"), "--addr", f.url)
	job := strings.TrimSpace(f.run("job", "list", "-q").out)
	if status := f.run("job", "status", "-o", "json", job).out; !strings.Contains(status, `\"pupil-7\"`) {
		t.Fatalf("the error lacks the value:\n%s", status)
	}
	f.run("student", "forget", "pupil-7", "--unseen", "--wait")
	if after := f.run("job", "status", "-o", "json", job).out + f.run("job", "logs", job).out; strings.Contains(after, "pupil-7") {
		t.Errorf("the job still names the student:\n%s", after)
	}
}
