package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func TestStudentExport_MatchesIDsAndWritesPrivateFile(t *testing.T) {
	t.Parallel()
	c := newSiteCluster(t)
	c.run("data", "import", "--mask-key", c.key, write(t, "log.json", accountLog(2, "ada@east", "bob@east", "bob@west")))
	dir := t.TempDir()
	path := filepath.Join(dir, "student.json")
	export := func(args ...string) outcome {
		return c.student(append([]string{"export", "--to", path, "--mask-key", c.key}, args...)...)
	}
	c.student("export", "ada").expect(t, 5, "--mask-key")
	export().expect(t, 2, "STUDENT")
	export("bob").expect(t, 5, "matches 2 students")
	export("ada", "--exact").expect(t, 4, "no data")
	if got := must(os.ReadDir(dir)); len(got) != 0 {
		t.Errorf("files after failed exports = %v, want none", got)
	}

	export("ada").expect(t, 0, "")
	if got := must(os.Stat(path)).Mode().Perm(); got != 0o600 {
		t.Errorf("mode = %o, want 600", got)
	}
	var data wire.StudentData
	if err := json.Unmarshal(must(os.ReadFile(path)), &data); err != nil {
		t.Fatal(err)
	}
	if got := len(data.Answers); got != 2 {
		t.Errorf("answers = %d, want 2", got)
	}
	poll.Until(t, "the export in the audit trail", func() bool {
		return strings.Contains(c.run("audit", "tail", "--since", "1h").out, "/v1/forgotten/export")
	})
	c.forget(0, "", "ada")
	export("ada").expect(t, 5, "erased")
}

func TestStudentForget_LeavesTheFeaturesOfARunWithoutTheStudents(t *testing.T) {
	t.Parallel()
	c := newSiteCluster(t)
	compute := func(name, log string) {
		job := fmt.Sprintf("{name: %s, kind: features, data: {events: %q}}", name, write(t, "log.csv", log))
		c.run("job", "run", write(t, "job.yaml", job))
	}
	others, _ := exportedLog("s0")
	compute("erased", others+"ada,rare,k0,1,1,x1,north\nada,q1,k1,0,2,x2,north\nben,rare,k0,0,1,x3,north\nben,q2,k2,1,2,x4,north\n")
	for _, student := range []string{"ada", "ben"} {
		c.forget(0, "", student)
		poll.Until(t, "the certificate", func() bool { return c.student("certificate", student).code == 0 })
	}
	compute("fresh", others)
	for _, table := range []string{"users", "skills", "items"} {
		want := c.run("feature", "export", "fresh", "--table", table).out
		got := c.run("feature", "export", "erased", "--table", table).out
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("table %s (-want +got):\n%s", table, diff)
		}
	}
	if status, body := c.get("/v1/features/erased/students/" + maskedID("s1") + "?events=1"); status != http.StatusOK {
		t.Errorf("a student's features: got status %d and %s, want 200", status, body)
	}
}
