package atresttest

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// Search looks for secrets in files, in plain form, hex and base64. It also looks inside zstd, gzip and zip data,
// Parquet files and databases, including deleted data that has not been overwritten.
type Search struct {
	forms map[uint64][]form // encodings of the secrets, keyed by their first 8 bytes
	ends  [1 << 16]bool     // prefilter for forms: ends[uint16(k)] is true for each key k
	zstd  *zstd.Decoder
}

// form is one encoding of a secret.
type form struct {
	text []byte
	name string // the secret's name
}

// NewSearch returns a Search without secrets.
func NewSearch(t testing.TB) *Search {
	t.Helper()
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(1<<28))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(z.Close)
	return &Search{forms: map[uint64][]form{}, zstd: z}
}

// Add adds secrets to search for. Matches are reported under the given name. Each secret must have at least 16 bytes.
func (s *Search) Add(name string, secrets ...string) {
	for _, secret := range secrets {
		if len(secret) < 16 {
			panic("the secret " + name + " is too short to be found for certain")
		}
		small := hex.EncodeToString([]byte(secret))
		texts := []string{secret, small, strings.ToUpper(small)}
		for offset := range 3 {
			for _, code := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
				text := code.EncodeToString([]byte(strings.Repeat("x", offset) + secret))
				texts = append(texts, text[4:len(text)-2]) // trim the ends, which depend on the neighbouring bytes
			}
		}
		for _, text := range texts {
			begin := binary.BigEndian.Uint64([]byte(text))
			s.forms[begin] = append(s.forms[begin], form{[]byte(text), name})
			s.ends[uint16(begin)] = true
		}
	}
}

// match adds the names of the secrets in data to found, without decompressing anything.
func (s *Search) match(data []byte, found map[string]bool) {
	var last uint64
	for k, c := range data {
		last = last<<8 | uint64(c)
		if !s.ends[uint16(last)] || k < 7 {
			continue
		}
		for _, f := range s.forms[last] {
			if bytes.HasPrefix(data[k-7:], f.text) {
				found[f.name] = true
			}
		}
	}
}

// Scan adds the names of the secrets in data to found. It recursively searches compressed streams at any offset, such
// as those in Parquet pages, database pages and messages.
func (s *Search) Scan(data []byte, found map[string]bool) {
	s.match(data, found)
	eachAt(data, []byte{0x28, 0xb5, 0x2f, 0xfd}, func(packed []byte) {
		if s.zstd.Reset(bytes.NewReader(packed)) == nil {
			unpacked, _ := io.ReadAll(s.zstd) // ignore the error that the data after the last frame causes
			s.Scan(unpacked, found)
		}
	})
	eachAt(data, []byte{0x1f, 0x8b, 8}, func(packed []byte) {
		if r, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
			unpacked, _ := io.ReadAll(r)
			s.Scan(unpacked, found)
		}
	})
	if !bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return
	}
	if archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data))); err == nil {
		for _, f := range archive.File {
			if r, err := f.Open(); err == nil {
				unpacked, _ := io.ReadAll(r)
				s.Scan(unpacked, found)
			}
		}
	}
}

// eachAt calls f with each suffix of data that starts with magic.
func eachAt(data, magic []byte, f func([]byte)) {
	for {
		at := bytes.Index(data, magic)
		if at < 0 {
			return
		}
		f(data[at:])
		data = data[at+1:]
	}
}

// In searches all files under dir, and returns its matches as entries such as "c1/raft: student". An entry consists of
// the first two elements of the file's path relative to dir, and the secret's name. Files may be created and removed
// during the search.
func (s *Search) In(t testing.TB, dir string) (parts []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		found := map[string]bool{}
		s.Scan(data, found)
		for secret := range found {
			name, _ := filepath.Rel(dir, path)
			names := strings.Split(name, string(filepath.Separator))
			parts = append(parts, strings.Join(names[:min(2, len(names))], "/")+": "+secret)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(parts)
	return slices.Compact(parts)
}
