package atrest

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io"
	"log/slog"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane/support/seedtest"
)

// newLine returns a new random key as a line of a secret.
func newLine() string {
	raw := make([]byte, keyBytes)
	_, _ = rand.Read(raw)
	return base64.StdEncoding.EncodeToString(raw) + "\n"
}

func newKeys(t testing.TB) Keys {
	t.Helper()
	keys, err := ParseKeys(newLine())
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func encrypt(t testing.TB, keys Keys, plain []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := keys.NewWriter(&b)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(w, bytes.NewReader(plain)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func decrypt(keys Keys, data []byte) ([]byte, error) {
	r, err := keys.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func isRefused(err error) bool { return errors.Is(err, ErrCorrupt) || errors.Is(err, ErrUnknownKey) }

func TestEncrypt_RoundTripsAndDetectsTampering(t *testing.T) {
	t.Parallel()
	keys := newKeys(t)
	seed := seedtest.Seed(t)
	random := mathrand.New(mathrand.NewPCG(seed, 0))
	for _, size := range []int{0, 1, headerSize, 1<<16 - 2, 1<<16 - 1, 1 << 16, 1<<16 + 1, 300_000} {
		plain := bytes.Repeat([]byte("student"), size/7+1)[:size]
		data := encrypt(t, keys, plain)
		if got, err := decrypt(append(newKeys(t), keys...), data); err != nil || !bytes.Equal(got, plain) {
			t.Fatalf("%d bytes came back as %d, %v", size, len(got), err)
		}
		if bytes.Contains(data, []byte("student")) {
			t.Errorf("%d bytes: a part is not encrypted", size)
		}
		reader, err := keys.EncryptReader(bytes.NewReader(plain))
		if err != nil {
			t.Fatal(err)
		}
		same, err := io.ReadAll(reader)
		if got, err2 := decrypt(keys, same); err != nil || err2 != nil || !bytes.Equal(got, plain) || len(same) != len(data) {
			t.Errorf("%d bytes, encrypted while read: %v, %v", size, err, err2)
		}
		if n, err := PlainSize(int64(len(data))); n != int64(size) || err != nil {
			t.Errorf("%d bytes: said to be %d, %v", size, n, err)
		}
		if _, err := decrypt(newKeys(t), data); !errors.Is(err, ErrUnknownKey) {
			t.Errorf("%d bytes: with another key: %v", size, err)
		}
		for range 20 {
			altered := bytes.Clone(data)
			at := len(magic) + random.IntN(len(altered)-len(magic))
			altered[at] ^= 1 << random.IntN(8)
			if got, err := decrypt(keys, altered); !isRefused(err) {
				t.Errorf("%d bytes, byte %d altered: %d bytes, %v", size, at, len(got), err)
			}
			cut := len(magic) + random.IntN(len(data)-len(magic))
			if got, err := decrypt(keys, data[:cut]); !isRefused(err) {
				t.Errorf("%d bytes cut off at %d: %d bytes, %v", size, cut, len(got), err)
			}
		}
	}
}

func TestSeal_OpensOnlyWithSameAssociatedData(t *testing.T) {
	t.Parallel()
	keys := newKeys(t)
	rapid.Check(t, func(r *rapid.T) {
		plain := rapid.SliceOfN(rapid.Byte(), 0, 100).Draw(r, "plain")
		place := rapid.SliceOf(rapid.Byte()).Draw(r, "place")
		sealed, err := keys.Seal(plain, place)
		if err != nil {
			r.Fatal(err)
		}
		if got, err := keys.Open(sealed, place); err != nil || !bytes.Equal(got, plain) {
			r.Fatalf("%q, %v", got, err)
		}
		if _, err := keys.Open(sealed, append(place, 0)); !errors.Is(err, ErrCorrupt) {
			r.Fatalf("in another place: %v", err)
		}
		at := rapid.IntRange(len(magic), len(sealed)-1).Draw(r, "altered")
		sealed[at]++
		if _, err := keys.Open(sealed, place); !isRefused(err) {
			r.Fatalf("altered: %v", err)
		}
	})
}

func TestKeys_PassDataThroughWithoutAKey(t *testing.T) {
	t.Parallel()
	var ring *Keyring
	plain := []byte("plain")
	if got := encrypt(t, ring.Keys(), plain); !bytes.Equal(got, plain) {
		t.Errorf("written as %q", got)
	}
	if got, err := decrypt(newKeys(t), plain); !bytes.Equal(got, plain) || err != nil {
		t.Errorf("read as %q, %v", got, err)
	}
	if got, err := ring.Keys().Seal(plain, nil); !bytes.Equal(got, plain) || err != nil {
		t.Errorf("sealed as %q, %v", got, err)
	}
	if got, err := newKeys(t).Open(plain, nil); !bytes.Equal(got, plain) || err != nil {
		t.Errorf("opened as %q, %v", got, err)
	}
}

// directory is a data directory and the file that holds its secret.
type directory struct {
	t           *testing.T
	dir, secret string
}

func newDir(t *testing.T) directory {
	return directory{t, t.TempDir(), filepath.Join(t.TempDir(), "secret")}
}

func (f directory) setSecret(lines ...string) {
	f.t.Helper()
	if err := os.WriteFile(f.secret, []byte(strings.Join(lines, "")), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

func (f directory) open() (*Keyring, error) {
	return Setting{"file:" + f.secret}.Open(f.dir, "test", slog.New(slog.DiscardHandler))
}

func (f directory) mustOpen() *Keyring {
	f.t.Helper()
	r, err := f.open()
	if err != nil {
		f.t.Fatal(err)
	}
	return r
}

func TestKeyring_RotatesSecretWithoutRestart(t *testing.T) {
	t.Parallel()
	f := newDir(t)
	first, second := newLine(), newLine()
	f.setSecret(first)
	ring := f.mustOpen()
	before, derived := encrypt(t, ring.Keys(), []byte("before")), ring.Derive("stream")
	f.setSecret(second)
	if err := ring.Refresh(); err == nil || !strings.Contains(err.Error(), f.secret) {
		t.Errorf("a secret without the key in use was taken: %v", err)
	}
	f.setSecret(second, first)
	if err := ring.Refresh(); err != nil {
		t.Fatal(err)
	}
	after := encrypt(t, ring.Keys(), []byte("after"))
	f.setSecret(second)
	for _, r := range []*Keyring{ring, f.mustOpen()} {
		if got, err := decrypt(r.Keys(), before); string(got) != "before" || err != nil {
			t.Errorf("%q, %v", got, err)
		}
		if got, err := decrypt(r.Keys(), after); string(got) != "after" || err != nil {
			t.Errorf("%q, %v", got, err)
		}
		if r.Derive("stream") != derived || r.Derive("other") == derived {
			t.Error("a derived secret has changed, or is the same for all purposes")
		}
	}
	if _, err := decrypt(ring.Keys()[1:], after); !errors.Is(err, ErrUnknownKey) {
		t.Errorf("the old data key is still in use: %v", err)
	}
}

func TestKeyring_DoesNotOpenWithoutItsSecret(t *testing.T) {
	t.Parallel()
	f := newDir(t)
	f.setSecret(newLine())
	f.mustOpen()
	keys, err := os.ReadFile(filepath.Join(f.dir, keysFile))
	if err != nil {
		t.Fatal(err)
	}
	expect := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
		if current, err := os.ReadFile(filepath.Join(f.dir, keysFile)); !bytes.Equal(current, keys) || err != nil {
			t.Errorf("%s has changed, %v", keysFile, err)
		}
	}
	f.setSecret(newLine())
	_, err = f.open()
	expect(err, f.secret)
	f.setSecret("short\n")
	_, err = f.open()
	expect(err, "line 1")
	if strings.Contains(err.Error(), "short") {
		t.Errorf("the error has the secret: %v", err)
	}
	if err := os.Remove(f.secret); err != nil {
		t.Fatal(err)
	}
	_, err = f.open()
	expect(err, f.secret)
	expect(Setting{"file:" + f.secret}.Check("test"), f.secret)
	_, err = Setting{}.Open(f.dir, "test", nil)
	expect(err, f.dir)
	if r, err := (Setting{}).Open(t.TempDir(), "test", nil); r != nil || err != nil {
		t.Errorf("without a setting: %v, %v", r, err)
	}
}

func TestKeyring_DoesNotReplaceLostKeys(t *testing.T) {
	t.Parallel()
	f := newDir(t)
	f.setSecret(newLine())
	path, keys := filepath.Join(f.dir, "file"), filepath.Join(f.dir, keysFile)
	if err := f.mustOpen().Keys().WriteFile(path, []byte("text")); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(keys); err != nil {
		t.Fatal(err)
	}
	if _, err := f.open(); err == nil || !strings.Contains(err.Error(), "restore "+keys) {
		t.Errorf("%v", err)
	}
	if _, err := os.Stat(keys); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("new keys were made: %v", err)
	}
}

func TestEncryptFile_EncryptsOnlyOnce(t *testing.T) {
	t.Parallel()
	keys, path := newKeys(t), filepath.Join(t.TempDir(), "file")
	if err := keys.EncryptFile(path); err != nil {
		t.Errorf("a missing file: %v", err)
	}
	if err := os.WriteFile(path, []byte("plain"), 0o600); err != nil {
		t.Fatal(err)
	}
	var before []byte
	for range 2 {
		if err := keys.EncryptFile(path); err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile(path)
		if err != nil || !IsEncrypted(data) || before != nil && !bytes.Equal(data, before) {
			t.Errorf("%q, %v", data, err)
		}
		before = data
	}
	if got, err := keys.ReadFile(path); string(got) != "plain" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestCopyToTemp_SupportsRandomAccess(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 1, chunkSize, 2*chunkSize + 77} {
		plain := make([]byte, size)
		_, _ = rand.Read(plain)
		dir := t.TempDir()
		temp, err := CopyToTemp(dir, bytes.NewReader(plain))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(temp.Reader()); err != nil || !bytes.Equal(got, plain) || temp.Size() != int64(size) {
			t.Errorf("%d bytes: %d, %v", size, len(got), err)
		}
		rapid.Check(t, func(r *rapid.T) {
			from := rapid.IntRange(0, size+1).Draw(r, "from")
			got := make([]byte, rapid.IntRange(0, size+1).Draw(r, "length"))
			n, err := temp.ReadAt(got, int64(from))
			if want := plain[min(from, size):min(from+len(got), size)]; !bytes.Equal(got[:n], want) || (err == nil) != (n == len(got)) {
				r.Fatalf("%d bytes from %d: %d, %v", len(got), from, n, err)
			}
		})
		if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
			t.Errorf("a file is left: %v, %v", left, err)
		}
		if err := temp.Close(); err != nil {
			t.Error(err)
		}
	}
}
