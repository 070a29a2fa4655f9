//go:build interop

package servers

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/storage/objectstore"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// StartAzure installs an Azure Blob Storage emulator if necessary, starts it on a free port, and returns the URL of an
// empty container. It sets the credentials in the test's environment.
func StartAzure(t *testing.T) (location string, b *objectstore.Bucket) {
	t.Helper()
	installed := installProgram(t, "azure")
	const account, key = "interop", "b3Blbi1zZXNhbWUtb2YtdGhlLWxha2U="
	t.Setenv("AZURITE_ACCOUNTS", account+":"+key)
	t.Setenv("AZURE_STORAGE_ACCOUNT", account)
	t.Setenv("AZURE_STORAGE_KEY", key)
	at := porttest.Address(t)
	host, port, err := net.SplitHostPort(at)
	if err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(t.TempDir(), "log")
	Start(t, log, "node", installed, "--blobHost", host, "--blobPort", port,
		"--inMemoryPersistence", "--skipApiVersionCheck", "--silent")
	awaitListener(t, at, log)
	location = "azblob://lake/logs?protocol=http&domain=" + url.QueryEscape(at)
	createContainer(t, at, account, key)
	b, err = objectstore.OpenURL(t.Context(), location)
	if err != nil {
		t.Fatal(err)
	}
	return location, b
}

// createContainer creates the container named lake.
func createContainer(t *testing.T, address, account, key string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+"/"+account+"/lake?restype=container", nil)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := base64.StdEncoding.DecodeString(key)
	if err != nil {
		t.Fatal(err)
	}
	date := time.Now().UTC().Format(http.TimeFormat)
	sum := hmac.New(sha256.New, secret)
	_, _ = fmt.Fprintf(sum, "PUT%sx-ms-date:%s\nx-ms-version:2021-12-02\n/%s/%s/lake\nrestype:container", strings.Repeat("\n", 12), date, account, account)
	r.Header = http.Header{
		"X-Ms-Date": {date}, "X-Ms-Version": {"2021-12-02"},
		"Authorization": {"SharedKey " + account + ":" + base64.StdEncoding.EncodeToString(sum.Sum(nil))},
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close() //nolint:errcheck // read only
	if answer.StatusCode != http.StatusCreated {
		t.Fatalf("create a container: %s", answer.Status)
	}
}

// awaitListener waits until a server accepts connections. Without this wait, a refused first connection would make the
// Azure client back off for seconds.
func awaitListener(t *testing.T, address, log string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := poll.Every(20*time.Millisecond).Retry(ctx, func() error {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return c.Close()
	})
	if err != nil {
		text, _ := os.ReadFile(log)
		t.Fatalf("the server does not listen: %v\n%s", err, text)
	}
}

// CopyBucket copies all objects.
func CopyBucket(t *testing.T, from, to *objectstore.Bucket) {
	t.Helper()
	err := from.List(t.Context(), "", func(o objectstore.Object) error {
		r, err := from.Read(t.Context(), o.Name, o.Version, 0, -1)
		if err != nil {
			return err
		}
		defer r.Close() //nolint:errcheck // read only
		return to.Put(t.Context(), o.Name, r)
	})
	if err != nil {
		t.Fatal(err)
	}
}
