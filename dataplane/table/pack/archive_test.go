package pack_test

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"

	"cohort/dataplane/table/pack"
)

// The cluster recognizes an unchanged directory, and a directory with an erased student, by the hash of its archive.
func TestWriteArchive_KeepsTheHashOfUnchangedFiles(t *testing.T) {
	var log []byte
	for k := range 20_000 {
		log = fmt.Appendf(log, "%d,student-%d,skill-%d,%d\n", k, k*k%997, k%31, k*7%11%2)
	}

	sum := sha256.New()
	err := pack.WriteArchive(sum, func(archive *zip.Writer) error {
		file, err := archive.Create("log.csv")
		if err != nil {
			return err
		}
		_, err = file.Write(log)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	const want = "47665f6fe8980b71402bebcf01c9fd3cd037e0492c24dc7b69f1f7b5c728262a"
	if got := hex.EncodeToString(sum.Sum(nil)); got != want {
		t.Errorf("the archive has the hash %s, want %s: every uploaded directory would look changed", got, want)
	}
}
