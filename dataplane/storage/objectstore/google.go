package objectstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

// googleBucket implements service with the JSON API of Google Cloud Storage. Like Google's own client, it reads objects
// through the XML API.
type googleBucket struct {
	client
	server string // base URL, without a trailing slash
	name   string
}

const googleScope = "https://www.googleapis.com/auth/cloud-platform"

// openGoogle opens a bucket. With the parameter anonymous=true, or for an emulator
// (STORAGE_EMULATOR_HOST), it uses no credentials.
func openGoogle(ctx context.Context, u *url.URL) (service, error) {
	b := &googleBucket{name: u.Host, server: "https://storage.googleapis.com"}
	b.client = client{http: newHTTPClient(), attempts: defaultAttempts, sign: leaveUnsigned}
	emulator := os.Getenv("STORAGE_EMULATOR_HOST")
	if emulator != "" {
		if !strings.Contains(emulator, "://") {
			emulator = "http://" + emulator
		}
		b.server = strings.TrimSuffix(emulator, "/")
	}
	if emulator != "" || u.Query().Get("anonymous") == "true" {
		return b, nil
	}
	// The token source keeps this context, and may refresh tokens long after ctx is done.
	ctx = context.WithValue(context.WithoutCancel(ctx), oauth2.HTTPClient, &http.Client{Timeout: idleTimeout})
	found, err := google.FindDefaultCredentials(ctx, googleScope)
	if err != nil {
		return nil, &Error{Kind: NoLogin, Text: "this worker's environment has no Google credentials"}
	}
	b.sign = func(r *http.Request, _ []byte) error {
		token, err := found.TokenSource.Token()
		if err != nil {
			return googleLoginError(err)
		}
		token.SetAuthHeader(r)
		return nil
	}
	return b, nil
}

// googleLoginError classifies a failure to get a token.
func googleLoginError(err error) *Error {
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok || refused.Response == nil {
		return temporaryLoginError(connectionError(err).Text)
	}
	return tokenRefusal(refused.Response)
}

func (b *googleBucket) list(ctx context.Context, prefix, page string) ([]Object, string, error) {
	query := url.Values{"prefix": {prefix}, "fields": {"items(name,size,generation,updated),nextPageToken"}}
	if page != "" {
		query.Set("pageToken", page)
	}
	q := request{method: http.MethodGet, url: b.server + "/storage/v1/b/" + escapePath(b.name) + "/o?" + query.Encode()}
	var found struct {
		Items []struct {
			Name, Generation, Updated string
			Size                      int64 `json:",string"`
		}
		NextPageToken string
	}
	if err := b.fetch(ctx, q, func(body []byte) error { return unreadableResponse(json.Unmarshal(body, &found)) }); err != nil {
		return nil, "", err
	}
	all := make([]Object, len(found.Items))
	for k, o := range found.Items {
		modified, _ := time.Parse(time.RFC3339, o.Updated) // the zero time means unknown
		all[k] = Object{o.Name, o.Size, o.Generation, modified}
	}
	return all, found.NextPageToken, nil
}

// read implements service. It sends "Accept-Encoding: gzip", so that Google does not decompress objects that have
// "Content-Encoding: gzip". Lengths and ranges therefore match the listed size.
func (b *googleBucket) read(ctx context.Context, name, version string, header http.Header) (*http.Response, string, error) {
	address := b.server + "/" + escapePath(b.name+"/"+name)
	if version != "" {
		address += "?generation=" + url.QueryEscape(version)
	}
	answer, err := b.send(ctx, request{method: http.MethodGet, url: address, header: header, acceptEncoding: "gzip"})
	if err != nil {
		return nil, "", err
	}
	return answer, answer.Header.Get("X-Goog-Generation"), nil
}

// uploadURL returns the URL for uploading an object with the given upload type.
func (b *googleBucket) uploadURL(name, kind string) string {
	return b.server + "/upload/storage/v1/b/" + escapePath(b.name) + "/o?" + url.Values{"uploadType": {kind}, "name": {name}}.Encode()
}

func (b *googleBucket) create(ctx context.Context, name string, data []byte) error {
	header := http.Header{"Content-Type": {"application/octet-stream"}}
	return b.sendAndDiscard(ctx, request{method: http.MethodPost, url: b.uploadURL(name, "media"), header: header, body: data})
}

func (b *googleBucket) remove(ctx context.Context, name string) error {
	address := b.server + "/storage/v1/b/" + escapePath(b.name) + "/o/" + url.PathEscape(name)
	return b.sendAndDiscard(ctx, request{method: http.MethodDelete, url: address})
}

// googleUpload is a resumable upload.
type googleUpload struct {
	client *client
	url    string // the upload's session URL
	sent   int64  // number of bytes that the service has stored
}

func (b *googleBucket) startUpload(ctx context.Context, name string) (upload, error) {
	header := http.Header{"X-Upload-Content-Type": {"application/octet-stream"}}
	answer, err := b.send(ctx, request{method: http.MethodPost, url: b.uploadURL(name, "resumable"), header: header})
	if err != nil {
		return nil, err
	}
	return &googleUpload{client: &b.client, url: answer.Header.Get("Location")}, answer.Body.Close()
}

// put implements upload. The service may store only a prefix of a part. It then reports how much it has, and put sends
// the rest.
func (u *googleUpload) put(ctx context.Context, part []byte, last bool) error {
	end := u.sent + int64(len(part))
	total := "*"
	if last {
		total = strconv.FormatInt(end, 10)
	}
	for rest := part; ; rest = part[int64(len(part))-(end-u.sent):] {
		answer, err := u.client.send(ctx, request{
			method: http.MethodPut, url: u.url, body: rest, accept: http.StatusPermanentRedirect,
			header: http.Header{"Content-Range": {fmt.Sprintf("bytes %d-%d/%s", u.sent, end-1, total)}},
		})
		if err != nil {
			return err
		}
		_, _ = io.Copy(io.Discard, answer.Body) // lets the connection be reused
		_ = answer.Body.Close()                 // read only
		if answer.StatusCode != http.StatusPermanentRedirect {
			return nil
		}
		stored := int64(-1) // offset of the last stored byte; stays -1 without a Range header
		_, _ = fmt.Sscanf(answer.Header.Get("Range"), "bytes=0-%d", &stored)
		stored++
		switch {
		case stored == end && !last:
			u.sent = end
			return nil
		case stored <= u.sent || stored >= end:
			return &Error{Kind: Busy, Text: fmt.Sprintf("the service stored only %d of the %d bytes that were sent", stored, end)}
		}
		u.sent = stored
	}
}

// abort implements upload. If it fails, the service removes the parts after a week.
func (u *googleUpload) abort(ctx context.Context) {
	_ = u.client.sendAndDiscard(ctx, request{method: http.MethodDelete, url: u.url, accept: 499}) // 499 is the status of a canceled upload
}
