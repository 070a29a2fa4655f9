package signin_test

import (
	"os"
	"testing"

	"cohort/dataplane/support/poll"
)

func script(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

// await waits for a file to exist and returns its contents.
func await(t *testing.T, path string) string {
	t.Helper()
	var text []byte
	poll.UntilNoError(t, path, func() (err error) {
		text, err = os.ReadFile(path)
		return err
	})
	return string(text)
}
