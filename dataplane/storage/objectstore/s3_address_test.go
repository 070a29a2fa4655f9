package objectstore

import (
	"strings"
	"testing"
)

// The expected addresses come from Amazon's documentation ("Amazon S3 endpoints and quotas").
func TestS3_UsesDocumentedEndpoints(t *testing.T) {
	for _, name := range []string{"AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"} {
		t.Setenv(name, t.TempDir()+"/none")
	}
	for _, c := range []struct{ location, setting, want string }{
		{"s3://lake?region=eu-central-1", "", "https://lake.s3.eu-central-1.amazonaws.com"},
		{"s3://lake?region=us-east-1", "", "https://lake.s3.us-east-1.amazonaws.com"},
		{"s3://lake?region=cn-north-1", "", "https://lake.s3.cn-north-1.amazonaws.com.cn"},
		{"s3://lake?region=eu-central-1&use_path_style=true", "", "https://s3.eu-central-1.amazonaws.com/lake"},
		{"s3://lake?region=eu-central-1&s3ForcePathStyle=true&disable_https=true", "", "http://s3.eu-central-1.amazonaws.com/lake"},
		{"s3://the.lake?region=eu-central-1", "", "https://s3.eu-central-1.amazonaws.com/the.lake"},
		{"s3://Lake_1?region=us-east-1", "", "https://s3.us-east-1.amazonaws.com/Lake_1"},
		{"s3://lake?region=eu-central-1&dualstack=true", "", "https://lake.s3.dualstack.eu-central-1.amazonaws.com"},
		{"s3://lake?region=us-gov-west-1&fips=true", "", "https://lake.s3-fips.us-gov-west-1.amazonaws.com"},
		{"s3://lake?region=us-east-1&fips=true&dualstack=true", "", "https://lake.s3-fips.dualstack.us-east-1.amazonaws.com"},
		{"s3://lake?region=us-east-1", "AWS_USE_FIPS_ENDPOINT=true", "https://lake.s3-fips.us-east-1.amazonaws.com"},
		{"s3://lake?region=us-east-1", "AWS_USE_DUALSTACK_ENDPOINT=true", "https://lake.s3.dualstack.us-east-1.amazonaws.com"},
		{"s3://lake?region=eu-central-1&accelerate=true", "", "https://lake.s3-accelerate.amazonaws.com"},
		{"s3://lake--use1-az4--x-s3?region=us-east-1", "", "https://lake--use1-az4--x-s3.s3express-use1-az4.us-east-1.amazonaws.com"},
		{"s3://lake", "AWS_REGION=us-west-2", "https://lake.s3.us-west-2.amazonaws.com"},
		{"s3://lake?region=a&endpoint=https://store.example:9000/", "", "https://lake.store.example:9000"},
		{"s3://lake?region=a&endpoint=https://store.example&hostname_immutable=true", "", "https://store.example/lake"},
		{"s3://lake?region=a&endpoint=store.example:9000&disable_https=true&use_path_style=true", "", "http://store.example:9000/lake"},
		{"s3://lake?region=a&endpoint=http://127.0.0.1:9000", "", "http://127.0.0.1:9000/lake"},
		{"s3://lake?region=a", "AWS_ENDPOINT_URL=http://127.0.0.1:9000", "http://127.0.0.1:9000/lake"},
		{"s3://lake?region=a", "AWS_ENDPOINT_URL_S3=https://store.example", "https://lake.store.example"},
	} {
		t.Run(c.location+" "+c.setting, func(t *testing.T) {
			if name, value, ok := strings.Cut(c.setting, "="); ok {
				t.Setenv(name, value)
			}
			b, err := openS3(t.Context(), mustParse(t, c.location))
			if err != nil {
				t.Fatal(err)
			}
			if got := b.(*s3Bucket).address; got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}
