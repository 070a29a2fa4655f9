package client

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// openDownload requests a file of unknown length. The caller closes the reader.
//
// net/http asks for gzip and checks its trailer, which reveals a truncated file even behind a proxy that uses HTTP/1.0. However, it
// takes a response that ends after the headers for an empty file. A complete download has at least its column names.
func (c *Client) openDownload(ctx context.Context, path string) (io.ReadCloser, http.Header, error) {
	r, err := c.send(ctx, call{method: http.MethodGet, path: path})
	if err != nil {
		return nil, nil, err
	}
	body := bufio.NewReader(r.Body)
	_, err = body.Peek(1)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		r.Body.Close() //nolint:errcheck // read only
		return nil, nil, fmt.Errorf("the download is incomplete: %w", err)
	}
	return bufferedBody{body, r.Body}, r.Header, nil
}

// bufferedBody is a response body that is read through a buffer.
type bufferedBody struct {
	io.Reader
	io.Closer
}
