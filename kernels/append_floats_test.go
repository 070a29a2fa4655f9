package kernels

import (
	"bytes"
	"encoding/binary"
	"testing"
)

func TestAppendFloats_AppendsLittleEndianBits(t *testing.T) {
	data := []float32{1, -2, 0.1, 3e38, 1e-45, 6, 7, 8, 9}
	for n := range len(data) + 1 {
		want, err := binary.Append([]byte{7}, binary.LittleEndian, data[:n])
		if got := AppendFloats([]byte{7}, data[:n]); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d floats: got %x, want %x (error: %v)", n, got, want, err)
		}
	}
}
