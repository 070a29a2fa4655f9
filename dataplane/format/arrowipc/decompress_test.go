package arrowipc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/support/seedtest"
)

// encodeLongHistory returns a message whose column of skills is larger than a block of Zstandard, and that column's size in bytes.
func encodeLongHistory(t *testing.T) (message []byte, skillBytes uint64) {
	t.Helper()
	const answers = 50_001
	messages, err := EncodeHistories([]dataplane.History{{Student: "a", Skill: make([]int32, answers), Correct: make([]uint8, answers)}})
	if err != nil {
		t.Fatal(err)
	}
	return messages[0], 4 * answers
}

func TestDecodeHistories_AllocatesNoWindow(t *testing.T) {
	message, _ := encodeLongHistory(t)
	var before, after runtime.MemStats
	for range 2 { // the first call creates the cache of schemas
		runtime.ReadMemStats(&before)
		if _, err := DecodeHistories(message); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
	}
	if got := after.TotalAlloc - before.TotalAlloc; got > 4<<20 {
		t.Errorf("allocated %d bytes, want less than half of a window of 8 MiB", got)
	}
}

func TestDecodeHistories_RejectsAWrongDecompressedSize(t *testing.T) {
	t.Parallel()
	message, size := encodeLongHistory(t)
	const zstdMagic = "\x28\xb5\x2f\xfd"
	at := bytes.Index(message, append(binary.LittleEndian.AppendUint64(nil, size), zstdMagic...))
	if at < 0 {
		t.Fatalf("the message has no compressed buffer of %d bytes", size)
	}
	for _, wrong := range []uint64{0, size - 1, size + 1, decodeLimit, 1 << 62} {
		corrupt := slices.Clone(message)
		binary.LittleEndian.PutUint64(corrupt[at:], wrong)
		if _, err := DecodeHistories(corrupt); !errors.Is(err, ErrFormat) {
			t.Errorf("size %d: got %v, want %v", wrong, err, ErrFormat)
		}
	}
}

func TestDecodeHistories_SurvivesChangedBytes(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	messages, err := EncodeHistories(noise(11, 3, 40))
	if err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		corrupt := slices.Clone(messages[0])
		at := random.IntN(len(corrupt))
		corrupt[at] ^= 1 << random.IntN(8)
		if _, err := DecodeHistories(corrupt); err != nil && !errors.Is(err, ErrFormat) {
			t.Errorf("byte %d: got %v, want no error or %v", at, err, ErrFormat)
		}
	}
}
