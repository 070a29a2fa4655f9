package audit

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/badblock/badblocktest"
)

func TestRepairFiles_RecordsABadBlockAndKeepsTheOriginal(t *testing.T) {
	t.Parallel()
	const lineBytes = 32
	const linesOfBlock = badblock.Size / lineBytes
	var content []byte
	for seq := 1; seq <= 3*linesOfBlock; seq++ {
		content = fmt.Appendf(content, "{\"seq\":%*d}\n", lineBytes-len("{\"seq\":}\n"), seq)
	}
	for block, wantSeq := range []uint64{3 * linesOfBlock, 3 * linesOfBlock, 2 * linesOfBlock} {
		l := reopen(t, t.TempDir())
		path := filepath.Join(l.Dir, fileName(1))
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		badblocktest.Break(t, path, block)
		if err := l.repairFiles([]file{{path: path, first: 1, size: int64(len(content)), at: time.Now()}}); err != nil {
			t.Fatalf("block %d: %v", block, err)
		}
		last, _, err := findLastLine(path)
		if err != nil {
			t.Fatalf("block %d: %v", block, err)
		}
		if last.Seq != wantSeq+1 || !strings.Contains(last.Text, fileName(1)+unreadableSuffix) {
			t.Errorf("block %d: got line %d with %q, want line %d with the name of the original", block, last.Seq, last.Text, wantSeq+1)
		}
		want := bytes.Clone(content)
		clear(want[block*badblock.Size:][:badblock.Size])
		if got, err := os.ReadFile(path); !bytes.HasPrefix(got, want[:wantSeq*lineBytes]) {
			t.Errorf("block %d: the copy differs from the file with zeros in that block: %v", block, err)
		}
		if _, err := os.ReadFile(path + unreadableSuffix); !badblock.Is(err) {
			t.Errorf("block %d: reading the original gives %v, want the bad block's error", block, err)
		}
		if err := removeFile(path); err != nil {
			t.Fatal(err)
		}
		if left, _ := filepath.Glob(path + "*"); len(left) > 0 {
			t.Errorf("block %d: got %q after the file's removal, want nothing", block, left)
		}
	}
}
