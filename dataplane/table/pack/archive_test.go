package pack_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"testing"

	"cohort/dataplane/lake"
	"cohort/dataplane/table/pack"
)

// archiveOfLog returns an archive with the file log.csv.
func archiveOfLog(t *testing.T) []byte {
	t.Helper()
	var log []byte
	for k := range 20_000 {
		log = fmt.Appendf(log, "%d,student-%d,skill-%d,%d\n", k, k*k%997, k%31, k*7%11%2)
	}

	var packed bytes.Buffer
	err := pack.WriteArchive(&packed, func(archive *zip.Writer) error {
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
	return packed.Bytes()
}

// The cluster recognizes an unchanged directory, and a directory with an erased student, by the hash of its archive.
func TestWriteArchive_WritesEqualBytesForEqualFiles(t *testing.T) {
	first := lake.Hash(archiveOfLog(t))
	if second := lake.Hash(archiveOfLog(t)); second != first {
		t.Errorf("the second archive has the hash %s, want %s: every uploaded directory would look changed", second, first)
	}
}

func TestWriteArchive_KeepsTheContentOfFiles(t *testing.T) {
	packed := archiveOfLog(t)
	archive, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		t.Fatal(err)
	}
	content, err := fs.ReadFile(archive, "log.csv")
	if err != nil {
		t.Fatal(err)
	}

	const want = "0b3b30fce99e5cc6fd06938594bae60cb19a5e03f3ebb2a4f5e13a974a5a368a"
	if got := lake.Hash(content); got != want {
		t.Errorf("the unpacked file has the hash %s, want %s", got, want)
	}
}
