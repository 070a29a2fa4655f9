package atrest

import (
	"encoding/json"
	"testing"
)

// Decrypting arbitrary bytes either succeeds or fails with ErrCorrupt or ErrUnknownKey.
func FuzzEncryptedData(f *testing.F) {
	keys := newKeys(f)
	value, err := keys.Seal([]byte("value"), nil)
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range [][]byte{nil, []byte(magic), value, value[:headerSize], encrypt(f, keys, nil), encrypt(f, keys, []byte("file"))} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := keys.Open(data, nil); err != nil && !isRefused(err) {
			t.Error(err)
		}
		if _, err := decrypt(keys, data); err != nil && !isRefused(err) {
			t.Error(err)
		}
	})
}

func FuzzKeysFile(f *testing.F) {
	secrets := newKeys(f)
	id := keyID{1}
	wrapped, err := secrets.Seal(make([]byte, keyBytes), id[:])
	if err != nil {
		f.Fatal(err)
	}
	good, err := json.Marshal(wrappedKeys{keysFormat, secrets.IDs()[0], []wrappedKey{{id.String(), wrapped}}})
	if err != nil {
		f.Fatal(err)
	}
	if _, _, err := unwrapKeys(good, secrets); err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add([]byte(`{"format":1,"wrapped_by":"` + secrets.IDs()[0] + `"}`))
	f.Add([]byte(`{"format":2}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		keys, _, err := unwrapKeys(text, secrets)
		if err == nil && (len(keys) == 0 || len(keys[0].secret) != keyBytes) {
			t.Errorf("taken: %q", text)
		}
	})
}
