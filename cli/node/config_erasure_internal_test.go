package node

import (
	"testing"
	"time"
)

func TestErasureSection_ValidatesAndConverts(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]struct {
		deadline   time.Duration
		invalidKey string
	}{
		"":    {},
		"0s":  {},
		"21d": {deadline: 21 * 24 * time.Hour},
		"21":  {invalidKey: "erasure.deadline"},
		"-1h": {invalidKey: "erasure.deadline"},
	} {
		file := CoordinatorFile{Erasure: ErasureSection{Deadline: text}}
		invalidKey := ""
		file.check(func(key, _ string, _ ...any) { invalidKey += key })
		if invalidKey != want.invalidKey {
			t.Errorf("%q: invalid key = %q, want %q", text, invalidKey, want.invalidKey)
		}
		if got := file.Coordinator().ErasureDeadline; got != want.deadline {
			t.Errorf("%q: deadline = %s, want %s", text, got, want.deadline)
		}
	}
}
