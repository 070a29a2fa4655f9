package audit

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/badblock/badblocktest"
)

func TestFindLastReadableLine_SkipsBadBlocksAndKeepsTheOriginal(t *testing.T) {
	t.Parallel()
	const lineBytes = 32
	const linesOfBlock = badblock.Size / lineBytes
	var content []byte
	for seq := 1; seq <= 3*linesOfBlock; seq++ {
		content = fmt.Appendf(content, "{\"seq\":%*d}\n", lineBytes-len("{\"seq\":}\n"), seq)
	}
	for block, wantSeq := range []uint64{3 * linesOfBlock, 3 * linesOfBlock, 2 * linesOfBlock} {
		path := filepath.Join(t.TempDir(), fileName(1))
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		badblocktest.Break(t, path, block)
		last, end, err := findLastReadableLine(path)
		if err != nil {
			t.Fatalf("block %d: %v", block, err)
		}
		if last.Seq != wantSeq || end != int64(wantSeq*lineBytes) {
			t.Errorf("block %d: got line %d, which ends at %d; want line %d", block, last.Seq, end, wantSeq)
		}
		want := bytes.Clone(content)
		clear(want[block*badblock.Size:][:badblock.Size])
		if got, err := os.ReadFile(path); !bytes.Equal(got, want) {
			t.Errorf("block %d: the copy differs from the file with zeros in that block: %v", block, err)
		}
		if _, err := os.ReadFile(path + unreadableSuffix); !badblock.Is(err) {
			t.Errorf("block %d: reading the original gives %v, want the bad block's error", block, err)
		}
	}
}
