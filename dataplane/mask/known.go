package mask

// KnownKeys returns the keys that a coordinator knows: the public key, and then its configured key unless that is empty.
func KnownKeys(configured []byte) [][]byte {
	keys := [][]byte{[]byte(DefaultKey)}
	if len(configured) > 0 {
		keys = append(keys, configured)
	}
	return keys
}

// KnownFingerprints returns the fingerprints of KnownKeys, in the same order.
func KnownFingerprints(configured []byte) (fingerprints []string) {
	for _, key := range KnownKeys(configured) {
		fingerprints = append(fingerprints, New(key).Fingerprint())
	}
	return fingerprints
}
