package node

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"cohort/dataplane/storage/durable"
)

// TokenFile is where a cluster in one process keeps its admin token, in its data
// folder, for the owner alone.
const TokenFile = "admin.token"

// adminToken reads a data folder's admin token, or draws one.
func adminToken(dir string) (string, error) {
	path := filepath.Join(dir, TokenFile)
	text, err := os.ReadFile(path)
	if token := strings.TrimSpace(string(text)); err == nil && token != "" {
		return token, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read admin token: %w", err)
	}
	token := rand.Text()
	if err := durable.WriteFile(durable.OS{}, path, []byte(token+"\n")); err != nil {
		return "", fmt.Errorf("write admin token: %w", err)
	}
	return token, nil
}
