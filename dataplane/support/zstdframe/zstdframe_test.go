package zstdframe_test

import (
	"testing"
	"testing/synctest"

	"cohort/dataplane/support/zstdframe"
)

func TestCompress_RoundTripsInSeveralBubbles(t *testing.T) {
	t.Parallel()
	for range 2 {
		synctest.Test(t, func(t *testing.T) {
			frames := append(zstdframe.Compress([]byte("b")), zstdframe.Compress([]byte("c"))...)
			if got, err := zstdframe.Decompress([]byte("a"), frames); err != nil || string(got) != "abc" {
				t.Errorf("got %q, %v; want abc", got, err)
			}
			if _, err := zstdframe.Decompress(nil, frames[:len(frames)-1]); err == nil {
				t.Error("a truncated frame was accepted")
			}
		})
	}
}
