package objectstore

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"cohort/dataplane"
)

// OpenURL is like Open for an s3://, gs:// or azblob:// URL in text form. Its error is a *dataplane.InputError. The
// error never quotes credentials or parameter values, which may be secret.
func OpenURL(ctx context.Context, location string) (*Bucket, error) {
	u, err := url.Parse(location)
	if err != nil {
		scheme, _, _ := strings.Cut(location, "://")
		return nil, &dataplane.InputError{File: scheme + "://…", Text: "the URL cannot be parsed"}
	}
	fault := func(format string, args ...any) error {
		return &dataplane.InputError{File: u.Scheme + "://" + u.Host + u.Path, Text: fmt.Sprintf(format, args...)}
	}
	if u.User != nil {
		return nil, fault("the URL must not contain credentials; set them in the environment")
	}
	b, err := Open(ctx, u)
	if err != nil {
		return nil, fault("%v", err)
	}
	return b, nil
}
