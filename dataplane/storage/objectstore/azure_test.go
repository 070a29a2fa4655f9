package objectstore

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// azureEnvironment sets the given Azure storage variables and clears the others.
func azureEnvironment(t *testing.T, settings map[string]string) {
	t.Helper()
	for _, name := range []string{
		"AZURE_STORAGE_ACCOUNT", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN", "AZURE_STORAGE_CONNECTION_STRING", "AZURE_STORAGEBLOB_CONNECTIONSTRING",
		"AZURE_STORAGE_DOMAIN", "AZURE_STORAGE_PROTOCOL", "AZURE_STORAGE_IS_CDN", "AZURE_STORAGE_IS_LOCAL_EMULATOR",
	} {
		t.Setenv(name, settings[name])
	}
}

func TestAzure_UploadsLargeObjectInBlocks(t *testing.T) {
	blocks, object := map[string][]byte{}, []byte(nil)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || r.URL.Path != "/account/lake/x/a b" || r.URL.Query().Get("sig") != "SECRET" {
			t.Errorf("%s, %v", r.URL, err)
		}
		switch r.URL.Query().Get("comp") {
		case "block":
			blocks[r.URL.Query().Get("blockid")] = body
		case "blocklist":
			var list struct{ Latest []string }
			if err := xml.Unmarshal(body, &list); err != nil {
				t.Error(err)
			}
			for _, id := range list.Latest {
				object = append(object, blocks[id]...)
			}
		default:
			if r.Header.Get("X-Ms-Blob-Type") != "BlockBlob" {
				t.Error("the object has no type")
			}
			object = body
		}
	}))
	defer server.Close()
	azureEnvironment(t, map[string]string{
		"AZURE_STORAGE_ACCOUNT": "account", "AZURE_STORAGE_SAS_TOKEN": "?sv=1&sig=SECRET\n", "AZURE_STORAGE_PROTOCOL": "http",
		"AZURE_STORAGE_DOMAIN": strings.TrimPrefix(server.URL, "http://"),
	})
	for _, size := range []int{0, 5, 2*partBytes + 1} {
		data := bytes.Repeat([]byte("0123456789"), size/10+1)[:size]
		object = nil
		if err := open(t, "azblob://lake/x").Put(t.Context(), "a b", bytes.NewReader(data)); err != nil || !bytes.Equal(object, data) {
			t.Errorf("%d of %d bytes are stored, %v", len(object), size, err)
		}
	}
}

func TestAzure_TakesEndpointFromEnvironment(t *testing.T) {
	key := map[string]string{"AZURE_STORAGE_ACCOUNT": "account", "AZURE_STORAGE_KEY": "a2V5"}
	connection := func(text string) map[string]string { return map[string]string{"AZURE_STORAGE_CONNECTION_STRING": text} }
	for _, c := range []struct {
		settings       map[string]string
		location, want string
	}{
		{key, "azblob://lake", "https://account.blob.core.windows.net/lake"},
		{key, "azblob://lake?domain=blob.core.chinacloudapi.cn", "https://account.blob.core.chinacloudapi.cn/lake"},
		{key, "azblob://lake?domain=x.example&cdn=true", "https://x.example/lake"},
		{key, "azblob://lake?domain=x.example&localemu=true&protocol=http", "http://x.example/account/lake"},
		{connection("DefaultEndpointsProtocol=https;AccountName=other;AccountKey=a2V5;EndpointSuffix=core.windows.net"), "azblob://lake", "https://other.blob.core.windows.net/lake"},
		{connection("BlobEndpoint=http://127.0.0.1:1/other/;AccountName=other;AccountKey=a2V5=="), "azblob://lake", ""},
		{connection("BlobEndpoint=http://127.0.0.1:1/other/;AccountName=other;SharedAccessSignature=sig=x"), "azblob://lake", "http://127.0.0.1:1/other/lake"},
		{connection("AccountName=other"), "azblob://lake", ""},
	} {
		azureEnvironment(t, c.settings)
		u := mustParse(t, c.location)
		b, err := openAzure(u)
		if c.want == "" {
			if err == nil || strings.Contains(err.Error(), "a2V5") {
				t.Errorf("%v: %v", c.settings, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", c.location, err)
		} else if got := b.(*azureBucket).address; got != c.want {
			t.Errorf("%s: %s, want %s", c.location, got, c.want)
		}
	}
}
