package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cohort/cli/docs"
	"cohort/cli/node"
)

func TestMigrationGuide_JobFilesRun(t *testing.T) {
	t.Parallel()
	const key = "a mask key for the migration guide"
	dir := t.TempDir()
	exports := t.TempDir()
	config := node.Config{Workers: 1, MaskKey: []byte(key), MaskReference: "file:" + write(t, "key", key)}
	env := []string{"COHORT_ADDR=" + startClusterOf(t, config).URL()}
	page, _ := docs.Find("migrating")
	text := strings.NewReplacer(
		"exports/", exports+"/", "url: exports", "url: "+exports,
		"daily.yaml", filepath.Join(dir, "daily.yaml"), "weekly.yaml", filepath.Join(dir, "weekly.yaml"), "users.parquet", filepath.Join(dir, "users.parquet"),
	).Replace(page.Text)
	text = regexp.MustCompile(`cron: "0 \d+`).ReplaceAllString(text, fmt.Sprintf(`cron: "0 %d`, distantHour))

	for _, file := range regexp.MustCompile("(?s) as `([^`]+)`:\n\n```yaml\n(.*?)```").FindAllStringSubmatch(text, -1) {
		if err := os.WriteFile(file[1], []byte(file[2]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var all outcome
	for _, line := range regexp.MustCompile(`(?m)^cohort .*`).FindAllString(text, -1) {
		o := cohort(t, "", env, strings.Fields(line)[1:]...)
		if o.code != 0 || strings.Contains(o.err, "warning") {
			t.Fatalf("%s: got %+v, want success without a warning", line, o)
		}
		all.out += o.out
	}
	wantOutput(t, all, 0, "features of 200 students", "is the best", "live: 100 % @1")

	nextDay := "order_id,user_id,problem_id,skill_id,skill_name,correct\n99999,newcomer,1136,29,skill 29,1\n"
	if err := os.WriteFile(filepath.Join(exports, "day-2.csv"), []byte(nextDay), 0o644); err != nil {
		t.Fatal(err)
	}
	wantOutput(t, cohort(t, "", env, "schedule", "trigger", "daily-features"), 0, "features of 201 students")
	cohort(t, "", env, "model", "promote", "algebra", "--force", "--reason", "a trial").expect(t, 6, "--token-file cohort-data/admin.token")
}
