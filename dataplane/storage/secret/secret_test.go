package secret_test

import (
	"os"
	"strings"
	"testing"

	"cohort/dataplane/storage/secret"
)

func TestResolve_AcceptsOnlyReferences(t *testing.T) {
	t.Setenv("COHORT_TEST_SECRET", "hidden")
	path := t.TempDir() + "/secret"
	empty := t.TempDir() + "/empty"
	for name, text := range map[string]string{path: " hidden\n", empty: " \n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, ref := range []string{"env:COHORT_TEST_SECRET", "file:" + path} {
		if got, err := secret.Resolve(ref, "worker"); got != "hidden" || err != nil {
			t.Errorf("%s gives %q, %v", ref, got, err)
		}
	}
	odd := t.TempDir() + "/cohort@1"
	t.Setenv("slack-url", "hidden")
	if err := os.WriteFile(odd, []byte(" hidden \r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for ref, want := range map[string]string{"file:" + odd: " hidden ", "env:slack-url": "hidden"} {
		if got, err := secret.ResolvePassword(ref, "coordinator"); got != want || err != nil {
			t.Errorf("%s gives %q, %v", ref, got, err)
		}
	}
	for ref, want := range map[string]string{
		"env:COHORT_NO_SUCH": "env:COHORT_NO_SUCH: the environment of this worker has no COHORT_NO_SUCH",
		"file:/no/such":      "file:/no/such: no such file or directory",
		"file:" + empty:      "file:" + empty + ": the file is empty",
	} {
		if _, err := secret.Resolve(ref, "worker"); err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", ref, err, want)
		}
	}
	for _, ref := range []string{"", "file:", "env:", "vault:word", "postgres://me:word@host/db", "env:postgres://me:word@host/db", "file:postgres://me:word@host", "file:me:word@host", "env:word word"} {
		if _, err := secret.Resolve(ref, "worker"); err == nil || strings.Contains(err.Error(), "word") {
			t.Errorf("%s: %v", ref, err)
		}
	}
}
