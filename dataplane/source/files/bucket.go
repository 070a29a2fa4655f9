package files

import (
	"context"
	"errors"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/storage/objectstore"
)

// bucketStore is a store below a prefix of a bucket.
type bucketStore struct{ *objectstore.Bucket }

func openBucket(ctx context.Context, location string) (store, error) {
	b, err := objectstore.OpenURL(ctx, location)
	if err != nil {
		return nil, err
	}
	return &bucketStore{b}, nil
}

func (b *bucketStore) parent() store {
	if above := b.Parent(); above != nil {
		return &bucketStore{above}
	}
	return nil
}

func (b *bucketStore) Close() error { return nil }

func (b *bucketStore) list(ctx context.Context, prefix string, visit func(object) error) error {
	err := b.List(ctx, prefix, func(o objectstore.Object) error { return visit(object{o.Name, o.Size, o.Version}) })
	return b.explain(b.String(), err)
}

// explain returns the error for a failed request: an *InputError if a person has to correct
// something, or an *outage. It returns other errors than those of the bucket unchanged.
func (b *bucketStore) explain(name string, err error) error {
	e, ok := errors.AsType[*objectstore.Error](err)
	if !ok {
		return err
	}
	text := e.Text
	switch e.Kind {
	case objectstore.Busy:
		return &dataplane.Outage{Text: "read " + name + ": " + e.Text}
	case objectstore.NoLogin:
		text = "this worker's environment has no credentials"
	case objectstore.Denied:
		text = "access is denied with the credentials in this worker's environment (" + e.Text + ")"
	case objectstore.OtherRegion:
		text = "the bucket is in another region: add ?region=… to the URL (" + e.Text + ")"
	case objectstore.NoBucket:
		text = "no such bucket"
		if strings.HasPrefix(b.String(), "azblob:") {
			text = "no such container"
		}
	default: // the answer says it all
	}
	return &dataplane.InputError{File: b.String(), Text: text}
}
