package objectstore

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// azureBucket implements service with the Azure Blob Storage REST API.
type azureBucket struct {
	client
	address string // the container's URL, without a trailing slash
	token   string // SAS token that is added to each URL; empty with other kinds of authentication
}

// azureBlockID is the length of a block ID before base64 encoding. All blocks of a blob must have IDs of the same
// length.
const azureBlockID = 64

// azureVersion is the API version. Versions since 2019 allow blocks that are large enough for every part size.
const azureVersion = "2021-12-02"

// request returns a request for an object, or for the container if name is empty.
func (b *azureBucket) request(method, name string, query url.Values) request {
	address := b.address
	if name != "" {
		address += "/" + escapePath(name)
	}
	parameters := strings.Trim(query.Encode()+"&"+b.token, "&")
	if parameters != "" {
		address += "?" + parameters
	}
	return request{method: method, url: address, header: http.Header{"X-Ms-Version": {azureVersion}}}
}

func (b *azureBucket) list(ctx context.Context, prefix, page string) ([]Object, string, error) {
	query := url.Values{"restype": {"container"}, "comp": {"list"}, "include": {"metadata"}, "prefix": {prefix}}
	if page != "" {
		query.Set("marker", page)
	}
	var found struct {
		XMLName xml.Name `xml:"EnumerationResults"`
		Blobs   struct {
			Blob []struct {
				Name struct {
					Encoded bool   `xml:",attr"` // the name is percent-encoded, because it has characters that XML forbids
					Text    string `xml:",chardata"`
				}
				Properties struct {
					Etag string
					Size int64  `xml:"Content-Length"`
					Date string `xml:"Last-Modified"`
				}
				Metadata azureMetadata
			}
		}
		NextMarker string
	}
	if err := b.decodeXML(ctx, b.request(http.MethodGet, "", query), &found); err != nil {
		return nil, "", err
	}
	var all []Object
	for _, o := range found.Blobs.Blob {
		if o.Metadata.isDir {
			continue
		}
		name := o.Name.Text
		if decoded, err := url.PathUnescape(name); o.Name.Encoded && err == nil {
			name = decoded
		}
		modified, _ := http.ParseTime(o.Properties.Date) // the zero time means unknown
		all = append(all, Object{name, o.Properties.Size, strings.Trim(o.Properties.Etag, `"`), modified})
	}
	return all, found.NextMarker, nil
}

// azureMetadata is the metadata of a listed object. Accounts with a hierarchical namespace list directories as empty
// objects, and mark them in the metadata. The name alone does not distinguish them from files, because Spark writes
// directories whose names end in .parquet.
type azureMetadata struct{ isDir bool }

// UnmarshalXML implements xml.Unmarshaler. It ignores the case of element names, which varies.
func (m *azureMetadata) UnmarshalXML(d *xml.Decoder, start xml.StartElement) error {
	var all struct {
		Any []struct {
			XMLName xml.Name
			Text    string `xml:",chardata"`
		} `xml:",any"`
	}
	if err := d.DecodeElement(&all, &start); err != nil {
		return err
	}
	for _, one := range all.Any {
		m.isDir = m.isDir || (strings.EqualFold(one.XMLName.Local, "hdi_isfolder") && strings.EqualFold(one.Text, "true"))
	}
	return nil
}

func (b *azureBucket) read(ctx context.Context, name, version string, header http.Header) (*http.Response, string, error) {
	q := b.request(http.MethodGet, name, nil)
	for key := range header {
		q.header.Set(key, header.Get(key))
	}
	q.acceptEncoding = "identity"
	if version != "" {
		q.header.Set("If-Match", `"`+version+`"`)
	}
	answer, err := b.send(ctx, q)
	if err != nil {
		return nil, "", err
	}
	return answer, strings.Trim(answer.Header.Get("ETag"), `"`), nil
}

func (b *azureBucket) create(ctx context.Context, name string, data []byte) error {
	q := b.request(http.MethodPut, name, nil)
	q.body = data
	q.header.Set("X-Ms-Blob-Type", "BlockBlob")
	q.header.Set("Content-Type", "application/octet-stream")
	return b.sendAndDiscard(ctx, q)
}

func (b *azureBucket) remove(ctx context.Context, name string) error {
	return b.sendAndDiscard(ctx, b.request(http.MethodDelete, name, nil))
}

// azureUpload uploads an object in blocks. The block IDs have a random prefix, so that they do not collide with another
// upload of the same object.
type azureUpload struct {
	bucket *azureBucket
	name   string
	id     string
	blocks []string
}

func (b *azureBucket) startUpload(_ context.Context, name string) (upload, error) {
	return &azureUpload{bucket: b, name: name, id: rand.Text()}, nil
}

func (u *azureUpload) put(ctx context.Context, part []byte, last bool) error {
	id := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%-*s%06d", azureBlockID-6, u.id, len(u.blocks)))
	q := u.bucket.request(http.MethodPut, u.name, url.Values{"comp": {"block"}, "blockid": {id}})
	q.body = part
	if err := u.bucket.sendAndDiscard(ctx, q); err != nil {
		return err
	}
	u.blocks = append(u.blocks, id)
	if !last {
		return nil
	}
	text, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"BlockList"`
		Latest  []string
	}{Latest: u.blocks})
	if err != nil {
		return err
	}
	q = u.bucket.request(http.MethodPut, u.name, url.Values{"comp": {"blocklist"}})
	q.header.Set("X-Ms-Blob-Content-Type", "application/octet-stream")
	q.body = text
	return u.bucket.sendAndDiscard(ctx, q)
}

// abort implements upload. It does nothing, because Azure deletes uncommitted blocks after a week.
func (u *azureUpload) abort(context.Context) {}
