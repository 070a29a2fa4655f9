package value

import "testing"

func TestIsPlainName_FindsAnyByteAtAnyOffset(t *testing.T) {
	t.Parallel()
	for b := range 256 {
		pair := string([]byte{byte(b), byte(b)})
		want := b < 0x80 && b != ' ' && (b < '\t' || b > '\r')
		const letters = "abcdefghijklmnopqrst"
		for offset := 1; offset < len(letters); offset++ {
			name := letters[:offset] + pair + letters[offset:]
			if got := isPlainName(name); got != want {
				t.Errorf("%q: got %t, want %t", name, got, want)
			}
		}
	}
}
