package files

import (
	"context"
	"errors"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/storage/objectstore"
)

// bucketStore is a store for the objects under a bucket prefix.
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

// explain converts the error from a failed request. It returns an *InputError if the user must correct something, and a
// *dataplane.Outage otherwise. Errors that do not come from the bucket are returned unchanged.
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
	default: // the server's message is sufficient
	}
	return &dataplane.InputError{File: b.String(), Text: text, LacksSecret: e.Kind == objectstore.NoLogin}
}
