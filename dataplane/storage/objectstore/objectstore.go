// Package objectstore reads and writes objects in cloud storage buckets, such as Amazon S3, through
// the providers' HTTP APIs.
//
// It does not use the providers' SDKs. They would make up half of the binary's packages, and they
// expose three different interfaces for the few operations needed here: listing, range reads of one
// object version, and uploads.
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
	Size    int64  // of the stored bytes, which may be compressed
	Version string // Google: the generation; others: the ETag without its quotes
	// Modified is when the object was stored, by the clock of the service; zero: it does not say. For one that was
	// uploaded in parts it may be when the upload began.
	Modified time.Time
}

// Bucket is what is below a prefix of a bucket; the names of its objects are relative to that. Its
// methods may be called from many goroutines. All errors are an *Error, except those of a canceled
// context and of a reader that is stored.
type Bucket struct {
	service service
	root    string // scheme and name of the bucket, such as "s3://lake"
	prefix  string // empty, or ends in a slash
	sizes   partSizes
}

// A service is the interface of one kind of bucket.
type service interface {
	// list returns some objects whose names begin with prefix, and the token of the next page;
	// empty: there is none.
	list(ctx context.Context, prefix, page string) (found []Object, next string, err error)
	// read requests an object as it is stored, and returns the version of the response. An empty
	// version is any.
	read(ctx context.Context, name, version string, header http.Header) (answer *http.Response, got string, err error)
	// create stores an object with a single request.
	create(ctx context.Context, name string, data []byte) error
	// startUpload starts to store an object in parts.
	startUpload(ctx context.Context, name string) (upload, error)
	// remove removes an object. Some services answer NoObject if there is none.
	remove(ctx context.Context, name string) error
	// maxAttempts returns how often a request is sent while the service is busy.
	maxAttempts() int
}

// An upload stores one object. Nobody sees the object before its last part is stored.
type upload interface {
	// put stores the next part. Its size is a multiple of partBytes, unless it is the last.
	put(ctx context.Context, part []byte, last bool) error
	// abort removes the parts that are stored.
	abort(ctx context.Context)
}

// partBytes is the size of the first parts of a large object.
const partBytes = 16 << 20

// partSizes says how large the parts of an object are. S3 allows 10,000 parts, so those of a very large object grow. As
// many as possible have one size, since some services that speak S3's interface want that of all, and since a part is
// held in memory.
type partSizes struct {
	bytes int // of the first parts, and by which later ones grow
	equal int // number of parts of the first size
	each  int // number of parts of each further size
}

// defaultSizes has parts of 16 MiB up to 78 GiB, and reaches the greatest object of S3, 5 TiB, with parts of 2.2 GiB.
func defaultSizes() partSizes { return partSizes{bytes: partBytes, equal: 5000, each: 35} }

// next returns the size of the next part after so many.
func (s partSizes) next(sent int) int {
	if sent < s.equal {
		return s.bytes
	}
	return s.bytes * (2 + (sent-s.equal)/s.each)
}

// abortTimeout is how long an upload that failed may take to remove its parts.
const abortTimeout = 10 * time.Second

// Open opens what is below the path of a bucket's URL, with the credentials of the environment.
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

// Parent returns what is below the folder above the prefix; nil: the prefix is empty.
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

// Put stores an object, in place of one with the same name. If the reader or a request fails,
// nothing is stored.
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

// Remove removes an object. It is no error if there is none.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	err := b.service.remove(ctx, b.prefix+name)
	if e, ok := errors.AsType[*Error](err); ok && e.Kind == NoObject {
		return nil
	}
	return err
}

// nextPart reads up to size bytes. last reports whether nothing follows them. Each part has memory of
// its own, because a connection may still read the one before.
func nextPart(from *bufio.Reader, size int) (part []byte, last bool, err error) {
	var buffer bytes.Buffer
	if size > partBytes { // a large buffer that grows would need its size again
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

// escapePath escapes all bytes of a name but slashes and those that no service escapes. Some
// signatures depend on that.
func escapePath(name string) string {
	var b strings.Builder
	for k := range len(name) {
		c := name[k]
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-._~/", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}
