package routes

import (
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// recordFramed returns the response of a download that writes text and then ends with the given error.
func recordFramed(t *testing.T, accepted, format, text string, end error) *httptest.ResponseRecorder {
	t.Helper()
	request := httptest.NewRequest(http.MethodGet, "/", nil)
	request.Header.Set("Accept-Encoding", accepted)
	response := httptest.NewRecorder()
	response.Header().Set("Content-Type", predictionFormats[format])
	err := writeFramed(response, request, func(out io.Writer) error {
		_, err := io.WriteString(out, text)
		return errors.Join(err, end)
	})
	if !errors.Is(err, end) {
		t.Fatalf("error = %v, want %v", err, end)
	}
	return response
}

func TestWriteFramed_EndsOnlyACompleteFile(t *testing.T) {
	t.Parallel()
	for format := range predictionFormats {
		for end, want := range map[error]error{nil: nil, io.ErrClosedPipe: io.ErrUnexpectedEOF} {
			response := recordFramed(t, "gzip", format, strings.Repeat("row\n", 20_000), end)
			body, err := gzip.NewReader(response.Body)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadAll(body); !errors.Is(err, want) {
				t.Errorf("format %q after %v: error = %v, want %v", format, end, err, want)
			}
		}
	}
}

func TestWriteFramed_CompressesOnlyText(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("row\n", 20_000)
	for format, want := range map[string]bool{"csv": true, "json": true, "parquet": false, "": false} {
		response := recordFramed(t, "gzip", format, text, nil)
		got := response.Body.Len() < len(text)
		if got != want {
			t.Errorf("format %q: compressed = %t, want %t", format, got, want)
		}
	}
}

func TestWriteFramed_FollowsAcceptEncoding(t *testing.T) {
	t.Parallel()
	for accepted, want := range map[string]string{"": "", "identity": "", "gzip;q=0": "", "gzip": "gzip", "br, GZIP; q=0.5": "gzip"} {
		response := recordFramed(t, accepted, "csv", "row", nil)
		if got := response.Header().Get("Content-Encoding"); got != want {
			t.Errorf("%q: encoding = %q, want %q", accepted, got, want)
		}
	}
}

func FuzzWriteFramed(f *testing.F) {
	for _, seed := range []string{"", "identity", "gzip", "gzip;q=", ",;", "br, gzip;q=0.0"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, accepted string) {
		response := recordFramed(t, accepted, "csv", "row", nil)
		got := response.Body.String() == "row"
		want := response.Header().Get("Content-Encoding") == ""
		if got != want {
			t.Errorf("plain body = %t, want %t", got, want)
		}
	})
}
