package objectstore

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/xml"
	"hash/crc32"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"cohort/dataplane/table/value"
)

// s3Bucket implements service with the Amazon S3 REST API.
type s3Bucket struct {
	client
	address   string      // the bucket's URL, without a trailing slash
	header    http.Header // headers for all requests
	encrypt   http.Header // server-side encryption headers for requests that create an object
	checksums bool        // send checksums with uploads
	validate  bool        // verify the checksum when a whole object is read
}

// signS3 returns a function that signs requests with AWS Signature Version 4. service is the service name in the
// credential scope, usually "s3".
func signS3(login aws.CredentialsProvider, region, service string) func(*http.Request, []byte) error {
	sign := signer.NewSigner(func(o *signer.SignerOptions) { o.DisableURIPathEscaping = true })
	return func(r *http.Request, body []byte) error {
		hash := sha256.Sum256(body)
		digest := hex.EncodeToString(hash[:])
		r.Header.Set("X-Amz-Content-Sha256", digest)
		found, err := login.Retrieve(r.Context())
		if err != nil {
			return awsLoginError(err)
		}
		return sign.SignHTTP(r.Context(), found, r, digest, service, region, time.Now())
	}
}

// request returns a request for an object, or for the bucket if name is empty.
func (b *s3Bucket) request(method, name string, query url.Values) request {
	q := request{method: method, url: b.address + "/" + escapePath(name), header: b.header.Clone()}
	if len(query) > 0 {
		q.url += "?" + query.Encode()
	}
	return q
}

func (b *s3Bucket) list(ctx context.Context, prefix, page string) ([]Object, string, error) {
	query := url.Values{"list-type": {"2"}, "prefix": {prefix}}
	if page != "" {
		query.Set("continuation-token", page)
	}
	var found struct {
		XMLName  xml.Name `xml:"ListBucketResult"`
		Contents []struct {
			Key          string
			Size         int64
			ETag         string
			LastModified string
		}
		NextContinuationToken string
	}
	if err := b.decodeXML(ctx, b.request(http.MethodGet, "", query), &found); err != nil {
		return nil, "", err
	}
	all := make([]Object, len(found.Contents))
	for k, o := range found.Contents {
		modified, _ := time.Parse(time.RFC3339, o.LastModified) // the zero time means unknown
		all[k] = Object{o.Key, o.Size, strings.Trim(o.ETag, `"`), modified}
	}
	return all, found.NextContinuationToken, nil
}

func (b *s3Bucket) read(ctx context.Context, name, version string, header http.Header) (*http.Response, string, error) {
	q := b.request(http.MethodGet, name, nil)
	whole := header.Get("Range") == ""
	for key := range header {
		q.header.Set(key, header.Get(key))
	}
	q.acceptEncoding = "identity"
	if version != "" {
		q.header.Set("If-Match", `"`+version+`"`)
	}
	if b.validate && whole {
		q.header.Set("X-Amz-Checksum-Mode", "ENABLED")
	}
	answer, err := b.send(ctx, q)
	if err != nil {
		return nil, "", err
	}
	if b.validate && whole {
		answer.Body = validateChecksum(answer)
	}
	return answer, strings.Trim(answer.Header.Get("ETag"), `"`), nil
}

// addChecksum adds a header with the CRC-32 of the request's body, and returns the checksum. It returns "" if checksums
// are disabled.
func (b *s3Bucket) addChecksum(q *request) string {
	if !b.checksums {
		return ""
	}
	sum := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(q.body)))
	q.header.Set("X-Amz-Checksum-Crc32", sum)
	return sum
}

// newObject returns a request that creates an object.
func (b *s3Bucket) newObject(method, name string, query url.Values) request {
	q := b.request(method, name, query)
	for key := range b.encrypt {
		q.header.Set(key, b.encrypt.Get(key))
	}
	q.header.Set("Content-Type", "application/octet-stream")
	return q
}

func (b *s3Bucket) create(ctx context.Context, name string, data []byte) error {
	q := b.newObject(http.MethodPut, name, nil)
	q.body = data
	b.addChecksum(&q)
	return b.sendAndDiscard(ctx, q)
}

func (b *s3Bucket) remove(ctx context.Context, name string) error {
	return b.sendAndDiscard(ctx, b.request(http.MethodDelete, name, nil))
}

// s3Upload is a multipart upload.
type s3Upload struct {
	bucket *s3Bucket
	name   string
	id     string
	parts  []s3Part
}

type s3Part struct {
	PartNumber    int
	ETag          string
	ChecksumCRC32 string `xml:",omitempty"`
}

func (b *s3Bucket) startUpload(ctx context.Context, name string) (upload, error) {
	q := b.newObject(http.MethodPost, name, url.Values{"uploads": {""}})
	if b.checksums {
		q.header.Set("X-Amz-Checksum-Algorithm", "CRC32")
	}
	var started struct {
		XMLName  xml.Name `xml:"InitiateMultipartUploadResult"`
		UploadId string   //nolint:revive,staticcheck // the name of the XML element
	}
	if err := b.decodeXML(ctx, q, &started); err != nil {
		return nil, err
	}
	return &s3Upload{bucket: b, name: name, id: started.UploadId}, nil
}

func (u *s3Upload) put(ctx context.Context, part []byte, last bool) error {
	number := len(u.parts) + 1
	q := u.bucket.request(http.MethodPut, u.name, url.Values{"partNumber": {strconv.Itoa(number)}, "uploadId": {u.id}})
	q.body = part
	sum := u.bucket.addChecksum(&q)
	answer, err := u.bucket.send(ctx, q)
	if err != nil {
		return err
	}
	_ = answer.Body.Close() // the body is empty
	u.parts = append(u.parts, s3Part{number, answer.Header.Get("ETag"), sum})
	if !last {
		return nil
	}
	return u.complete(ctx)
}

// complete finishes the upload, which makes the object visible. S3 may start its response before it knows the outcome,
// so an error can arrive with status 200.
func (u *s3Upload) complete(ctx context.Context) error {
	text, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"CompleteMultipartUpload"`
		Part    []s3Part
	}{Part: u.parts})
	if err != nil {
		return err
	}
	q := u.bucket.request(http.MethodPost, u.name, url.Values{"uploadId": {u.id}})
	q.body = text
	return u.bucket.fetch(ctx, q, func(body []byte) error {
		var completed struct {
			XMLName       xml.Name
			Code, Message string
		}
		if err := unmarshalXML(body, &completed); err != nil || completed.XMLName.Local != "Error" {
			return err
		}
		return &Error{Kind: kindOf(http.StatusInternalServerError, completed.Code), Text: value.OneLine(completed.Code + ": " + completed.Message)}
	})
}

// abort implements upload. If it fails, a lifecycle rule of the bucket may remove the parts.
func (u *s3Upload) abort(ctx context.Context) {
	_ = u.bucket.sendAndDiscard(ctx, u.bucket.request(http.MethodDelete, u.name, url.Values{"uploadId": {u.id}}))
}
