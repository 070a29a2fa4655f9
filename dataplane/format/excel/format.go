package excel

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
)

// explainNonZipFile returns a helpful error for a file that could not be opened as a ZIP file.
func explainNonZipFile(r io.ReaderAt, err error) error {
	if !errors.Is(err, zip.ErrFormat) {
		return corruptf("%w", err)
	}
	var head [512]byte
	if _, err := r.ReadAt(head[:], 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	switch {
	case bytes.HasPrefix(head[:], []byte("PK\x03\x04")):
		return corruptf("the file is truncated")
	case !bytes.HasPrefix(head[:], []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1")):
		return errNotXLSX
	}
	// Both .xls and encrypted workbooks are compound files ([MS-CFB] 2.2). An encrypted workbook has an
	// EncryptedPackage stream in its directory.
	sector := int64(1) << min(binary.LittleEndian.Uint16(head[30:]), 12)
	directory := make([]byte, 4<<10)
	at := (int64(binary.LittleEndian.Uint32(head[48:])) + 1) * sector
	n, err := r.ReadAt(directory, at)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if bytes.Contains(directory[:n], []byte(strings.Join(strings.Split("EncryptedPackage", ""), "\x00"))) {
		return errEncrypted
	}
	return errLegacyXLS
}
