package objectstore

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"cohort/dataplane/storage/objectstore/objectstoretest"
)

func TestS3_RoundTripsObjects(t *testing.T) {
	s := objectstoretest.StartS3(t)
	b := open(t, s.URL("below"))
	large := bytes.Repeat([]byte("0123456789abcdef"), 2<<20+1) // three parts
	all := map[string][]byte{"empty": nil, "a b+c%#?&=é": []byte("odd"), "folder/large": large}
	for name, data := range all {
		if err := b.Put(t.Context(), name, bytes.NewReader(data)); err != nil {
			t.Fatal(name, err)
		}
	}
	broken := errors.New("the reader broke")
	if err := b.Put(t.Context(), "broken", io.MultiReader(bytes.NewReader(large), iotest.ErrReader(broken))); !errors.Is(err, broken) || s.Uploads() > 0 {
		t.Errorf("%v; %d uploads are left", err, s.Uploads())
	}
	found := 0
	err := b.List(t.Context(), "", func(o Object) error {
		found++
		r, err := b.Read(t.Context(), o.Name, o.Version, 0, -1)
		if err != nil {
			return err
		}
		defer r.Close() //nolint:errcheck // read only
		got, err := io.ReadAll(r)
		if want, ok := all[o.Name]; !ok || !bytes.Equal(want, got) || o.Size != int64(len(want)) {
			t.Errorf("%s has %d bytes, of which %d are read", o.Name, o.Size, len(got))
		}
		return err
	})
	if err != nil || found != len(all) {
		t.Errorf("%d objects, %v", found, err)
	}
	r, err := b.Read(t.Context(), "folder/large", "", 17, 4)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); string(got) != "1234" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
	for name, want := range map[string]Kind{"none": NoObject, "folder/large": Changed} {
		_, err := b.Read(t.Context(), name, "other", 0, -1)
		if e, ok := errors.AsType[*Error](err); !ok || e.Kind != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// s3Environment sets fake AWS credentials and hides all other AWS settings.
func s3Environment(t *testing.T) {
	t.Helper()
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "SECRET", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": none, "AWS_SHARED_CREDENTIALS_FILE": none, "AWS_REGION": "", "AWS_ENDPOINT_URL": "",
	} {
		t.Setenv(name, value)
	}
}

// recorder starts a server that records its requests and responds with an empty body.
func recorder(t *testing.T) (requests *[]*http.Request, endpoint string) {
	t.Helper()
	requests = new([]*http.Request)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { *requests = append(*requests, r) }))
	t.Cleanup(server.Close)
	return requests, url.QueryEscape(server.URL)
}

func TestS3_AppliesURLParametersToRequests(t *testing.T) {
	s3Environment(t)
	got, endpoint := recorder(t)
	for _, c := range []struct{ parameters, want string }{
		{"", "X-Amz-Checksum-Crc32: YtJ3rw=="},
		{"&request_checksum_calculation=when_required", "X-Amz-Checksum-Crc32: "},
		{"&ssetype=aws:kms", "X-Amz-Server-Side-Encryption: aws:kms"},
		{"&kmskeyid=one", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id: one"},
		{"&requester_pays=true", "X-Amz-Request-Payer: requester"},
		{"&anonymous=true", "Authorization: "},
		{"&rate_limiter_capacity=5&awssdk=v2", "Content-Type: application/octet-stream"},
	} {
		*got = nil
		if err := open(t, "s3://lake/x?region=eu-central-1&endpoint="+endpoint+c.parameters).Put(t.Context(), "y", strings.NewReader("z")); err != nil {
			t.Fatal(c.parameters, err)
		}
		name, value, _ := strings.Cut(c.want, ": ")
		if r := (*got)[0]; r.Header.Get(name) != value || r.URL.Path != "/lake/x/y" {
			t.Errorf("%s: %s has %s %q", c.parameters, r.URL, name, r.Header.Get(name))
		}
	}
}

func TestS3_RejectsInvalidURLs(t *testing.T) {
	s3Environment(t)
	for query, says := range map[string]string{
		"region=a/b":                                   "the region is not a valid name",
		"region=a&fips=perhaps":                        "fips must be true or false",
		"region=a&endpoint=ftp://x":                    "the endpoint is not an address",
		"region=a&role=me":                             "role must be the ARN",
		"region=a&ssetype=SECRET":                      "ssetype must be AES256",
		"region=a&response_checksum_validation=SECRET": "when_supported or when_required",
		"region=a&rate_limiter_capacity=-1":            "must be a number",
		"region=a&color=SECRET":                        "unknown parameter color",
	} {
		u := &url.URL{Scheme: "s3", Host: "lake", RawQuery: query}
		if _, err := Open(t.Context(), u); err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v", query, err)
		}
	}
}

func TestS3_RejectsChecksumMismatch(t *testing.T) {
	s3Environment(t)
	sums := map[string]string{ // checksums of "123456789"; the CRCs are the check values from the CRC catalogue
		"Crc32": "y/Q5Jg==", "Crc32c": "4waSgw==", "Crc64nvme": "rosUhgp5mIg=", "Sha1": "98O8HYCOBHMq32eZZczDTKeuNEE=",
	}
	var name, sum string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Checksum-Mode") == "ENABLED" {
			w.Header().Set("X-Amz-Checksum-"+name, sum)
		}
		_, _ = io.WriteString(w, "123456789") // the client reports a failed write
	}))
	defer server.Close()
	read := func(parameters string) error {
		r, err := open(t, "s3://lake?region=a&endpoint="+url.QueryEscape(server.URL)+parameters).Read(t.Context(), "x", "", 0, -1)
		if err == nil {
			_, err = io.ReadAll(r)
		}
		return err
	}
	const validated = "&response_checksum_validation=when_supported"
	for name, sum = range sums {
		if err := read(validated); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		sum = "AAAA"
		if err := read(validated); err == nil || !strings.Contains(err.Error(), "differs from the checksum") {
			t.Errorf("%s: %v", name, err)
		}
		if err := read(""); err != nil {
			t.Errorf("%s is compared without being asked for: %v", name, err)
		}
		sum = "AAAA-2" // a composite checksum, which is not verified
		if err := read(validated); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
