package mask_test

import (
	"os"
	"strings"
	"testing"

	"cohort/dataplane/mask"
)

func TestResolveKey_AcceptsOnlySecretReferences(t *testing.T) {
	t.Setenv("COHORT_TEST_KEY", "secret")
	path := t.TempDir() + "/key"
	if err := os.WriteFile(path, []byte(" from file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for ref, want := range map[string]string{"": mask.DefaultKey, "env:COHORT_TEST_KEY": "secret", "file:" + path: "from file"} {
		key, named, err := mask.ResolveKey(ref)
		if err != nil || string(key) != want || named != (ref != "") {
			t.Errorf("%q gives %q, %v, %v", ref, key, named, err)
		}
	}
	for _, ref := range []string{"env:COHORT_NO_SUCH", "file:/no/such", "secret", "vault:x"} {
		if _, _, err := mask.ResolveKey(ref); err == nil || strings.Contains(ref, ":") && !strings.Contains(err.Error(), ref) && !strings.HasPrefix(ref, "vault") {
			t.Errorf("%q: %v", ref, err)
		}
	}
	a, b := mask.New([]byte("a")), mask.New([]byte("b"))
	if a.Mask("u") == b.Mask("u") || a.Fingerprint() == b.Fingerprint() {
		t.Error("masks do not follow their keys")
	}
}
