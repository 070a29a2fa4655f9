// Package objectstore reads and writes objects in cloud storage buckets, such as Amazon S3, through
// the providers' HTTP APIs.
//
// It does not use the providers' SDKs. They would make up half of the binary's packages, and they
// expose three different interfaces for the few operations needed here: listing, range reads of one
// object version, and uploads. Amazon's SDK would replace only 193 lines, because the retries must
// stay for Google and Azure, and gocloud.dev would add 44 modules, including a second Arrow.
package objectstore

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"
)

// Object describes an object, as it was when it was listed.
type Object struct {
	Name    string
	Size    int64  // size of the stored bytes, which may be compressed
	Version string // the generation on Google, and otherwise the ETag without quotes
	// Modified is when the object was stored according to the service's clock, or zero if unknown. For a multipart
	// upload, it may be the time at which the upload began.
	Modified time.Time
}

// Bucket gives access to the objects under a prefix of a bucket. Object names are relative to the prefix. A Bucket is
// safe for concurrent use. Its errors are of type *Error, except for errors from a canceled context, from the reader
// passed to Put, or from the function passed to List.
type Bucket struct {
	service service
	root    string // scheme and name of the bucket, such as "s3://lake"
	prefix  string // empty, or ends in a slash
	sizes   partSizes
}

// A service is the API of one storage provider.
type service interface {
	// list returns one page of the objects whose names begin with prefix. next is the token of the next page, or empty
	// after the last page.
	list(ctx context.Context, prefix, page string) (found []Object, next string, err error)
	// read requests an object's stored bytes, and returns the version that was served. An empty version matches any
	// version.
	read(ctx context.Context, name, version string, header http.Header) (answer *http.Response, got string, err error)
	// create stores an object with a single request.
	create(ctx context.Context, name string, data []byte) error
	// startUpload starts a multipart upload.
	startUpload(ctx context.Context, name string) (upload, error)
	// remove deletes an object. Some services return NoObject if it does not exist.
	remove(ctx context.Context, name string) error
	// maxAttempts returns the maximum number of attempts per request.
	maxAttempts() int
}

// An upload stores one object in parts. The object is invisible until its last part is stored.
type upload interface {
	// put stores the next part. Its size is a multiple of partBytes, unless it is the last.
	put(ctx context.Context, part []byte, last bool) error
	// abort discards the parts that have been stored.
	abort(ctx context.Context)
}

// partBytes is the initial part size of a multipart upload.
const partBytes = 16 << 20

// partSizes defines the part sizes of an upload. S3 allows at most 10,000 parts, so the parts of a very large object
// must grow. Growth starts late, because some S3-compatible services require equal sizes, and because each part is held
// in memory.
type partSizes struct {
	bytes int // the initial part size, which is also the increment
	equal int // number of parts of the initial size
	each  int // number of parts to send at each larger size
}

// defaultSizes uses 16 MiB parts for the first 78 GiB of an object. Parts then grow to 2.2 GiB, which is enough for
// S3's maximum object size of 5 TiB.
func defaultSizes() partSizes { return partSizes{bytes: partBytes, equal: 5000, each: 35} }

// next returns the size of the next part, given the number of parts already sent.
func (s partSizes) next(sent int) int {
	if sent < s.equal {
		return s.bytes
	}
	return s.bytes * (2 + (sent-s.equal)/s.each)
}

// abortTimeout is the timeout for discarding the parts of a failed upload.
const abortTimeout = 10 * time.Second

// Open opens a bucket, using the URL's path as the prefix. Credentials come from the environment.
func Open(ctx context.Context, u *url.URL) (*Bucket, error) {
	var s service
	var err error
	switch u.Scheme {
	case "s3":
		s, err = openS3(ctx, u)
	case "azblob":
		s, err = openAzure(u)
	case "gs":
		s, err = openGoogle(ctx, u)
	default:
		err = fmt.Errorf("a bucket URL must start with s3://, gs:// or azblob://, not %s://", u.Scheme)
	}
	if err != nil {
		return nil, err
	}
	prefix := strings.Trim(u.Path, "/")
	if prefix != "" {
		prefix += "/"
	}
	return &Bucket{s, u.Scheme + "://" + u.Host, prefix, defaultSizes()}, nil
}

// String returns the URL of the bucket without its parameters.
func (b *Bucket) String() string { return strings.TrimSuffix(b.root+"/"+b.prefix, "/") }

// Parent returns the Bucket for the parent directory of the prefix, or nil if the prefix is empty.
func (b *Bucket) Parent() *Bucket {
	if b.prefix == "" {
		return nil
	}
	above, _ := path.Split(strings.TrimSuffix(b.prefix, "/"))
	return &Bucket{b.service, b.root, above, b.sizes}
}

// List calls visit for each object whose name begins with prefix.
func (b *Bucket) List(ctx context.Context, prefix string, visit func(Object) error) error {
	for page := ""; ; {
		found, next, err := b.service.list(ctx, b.prefix+prefix, page)
		if err != nil {
			return aboutBucket(err)
		}
		for _, o := range found {
			o.Name = strings.TrimPrefix(o.Name, b.prefix)
			if err := visit(o); err != nil {
				return err
			}
		}
		if next == "" {
			return nil
		}
		page = next
	}
}

// Put stores an object, replacing any object with the same name. If the reader or a request fails, nothing is stored.
func (b *Bucket) Put(ctx context.Context, name string, r io.Reader) error {
	name = b.prefix + name
	from := bufio.NewReader(r)
	part, last, err := nextPart(from, b.sizes.next(0))
	if err != nil {
		return err
	}
	if last {
		return aboutBucket(b.service.create(ctx, name, part))
	}
	up, err := b.service.startUpload(ctx, name)
	for sent := 1; err == nil; sent++ {
		if err = up.put(ctx, part, last); err == nil && last {
			return nil
		}
		if err == nil {
			part, last, err = nextPart(from, b.sizes.next(sent))
		}
	}
	if up != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		up.abort(ctx)
	}
	return aboutBucket(err)
}

// Remove deletes an object. A missing object is not an error.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	err := b.service.remove(ctx, b.prefix+name)
	if e, ok := errors.AsType[*Error](err); ok && e.Kind == NoObject {
		return nil
	}
	return err
}

// nextPart reads up to size bytes, and reports whether they are the last. Each part gets a new buffer, because the HTTP
// transport may still be reading the previous part.
func nextPart(from *bufio.Reader, size int) (part []byte, last bool, err error) {
	var buffer bytes.Buffer
	if size > partBytes { // growing a large buffer gradually would need twice the memory
		buffer.Grow(size + bytes.MinRead)
	}
	if _, err := buffer.ReadFrom(io.LimitReader(from, int64(size))); err != nil {
		return nil, false, err
	}
	_, err = from.Peek(1)
	if errors.Is(err, io.EOF) {
		return buffer.Bytes(), true, nil
	}
	return buffer.Bytes(), false, err
}

// escapePath percent-encodes every byte except slashes and RFC 3986's unreserved characters. Some request signatures
// depend on exactly this encoding.
func escapePath(name string) string {
	var b strings.Builder
	for k := range len(name) {
		c := name[k]
		if ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9') || strings.IndexByte("-._~/", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}
