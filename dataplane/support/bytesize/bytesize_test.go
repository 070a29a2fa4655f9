package bytesize

import "testing"

func TestFormat_UsesBinaryUnits(t *testing.T) {
	t.Parallel()
	for n, want := range map[int64]string{1023: "1023 B", 1 << 10: "1.0 KiB", 3 << 19: "1.5 MiB", 2 << 40: "2048.0 GiB"} {
		if got := Format(n); got != want {
			t.Errorf("Format(%d) = %q, want %q", n, got, want)
		}
	}
}
