package objectstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"cohort/dataplane/table/value"
)

// s3Options holds the query parameters of an s3:// URL.
type s3Options struct {
	region, endpoint, profile, role     string
	encryption, key                     string // server-side encryption type and KMS key ID for new objects
	anonymous, payer                    bool
	pathStyle, http, accelerate         bool
	dualStack, fips                     bool
	requestChecksums, responseChecksums string
	retries                             uint // retry budget in tokens, or 0 for no limit; each retry in progress holds retryCost tokens
}

// parseS3Options parses the query parameters of a URL. Errors name a parameter, but never quote its value.
func parseS3Options(query url.Values) (o s3Options, err error) {
	texts := map[string]*string{
		"region": &o.region, "endpoint": &o.endpoint, "profile": &o.profile, "role": &o.role, "ssetype": &o.encryption, "kmskeyid": &o.key,
		"request_checksum_calculation": &o.requestChecksums, "response_checksum_validation": &o.responseChecksums, "awssdk": new(string),
	}
	flags := map[string]*bool{
		"anonymous": &o.anonymous, "requester_pays": &o.payer, "use_path_style": &o.pathStyle, "s3ForcePathStyle": &o.pathStyle,
		"hostname_immutable": &o.pathStyle, "disable_https": &o.http, "accelerate": &o.accelerate, "dualstack": &o.dualStack, "fips": &o.fips,
	}
	for name := range query {
		value := query.Get(name)
		text, isText := texts[name]
		flag, isFlag := flags[name]
		switch {
		case isText:
			*text = value
		case isFlag && value != "":
			on, err := strconv.ParseBool(value)
			if err != nil {
				return o, fmt.Errorf("%s must be true or false", name)
			}
			*flag = *flag || on
		case name == "rate_limiter_capacity":
			n, err := strconv.ParseUint(value, 10, 31)
			if err != nil {
				return o, fmt.Errorf("%s must be a number", name)
			}
			o.retries = uint(n)
		case !isFlag:
			return o, fmt.Errorf("the URL has an unknown parameter %s", name)
		}
	}
	return o, o.validate()
}

func (o *s3Options) validate() error {
	for name, value := range map[string]string{"request_checksum_calculation": o.requestChecksums, "response_checksum_validation": o.responseChecksums} {
		if value != "" && value != "when_supported" && value != "when_required" {
			return fmt.Errorf("%s must be when_supported or when_required", name)
		}
	}
	if o.role != "" && !strings.HasPrefix(o.role, "arn:") {
		return errors.New("role must be the ARN of an IAM role: arn:aws:iam::ACCOUNT:role/NAME")
	}
	switch o.encryption {
	case "", "AES256", "aws:kms", "aws:kms:dsse", "aws:fsx":
		return nil
	}
	return errors.New("ssetype must be AES256, aws:kms or aws:kms:dsse")
}

// openS3 opens a bucket. Settings that the URL omits come from the environment and the AWS CLI's configuration files.
func openS3(ctx context.Context, u *url.URL) (service, error) {
	o, err := parseS3Options(u.Query())
	if err != nil {
		return nil, &Error{Kind: Refused, Text: err.Error()}
	}
	// Pass an explicit HTTP client, because config.HTTPClient is used below. Otherwise the SDK would leave it nil
	// unless a CA bundle is configured.
	config, err := awsconfig.LoadDefaultConfig(ctx, awsconfig.WithRegion(o.region), awsconfig.WithSharedConfigProfile(o.profile),
		awsconfig.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(idleTimeout)))
	if err != nil {
		return nil, &Error{Kind: Refused, Text: "the AWS settings of this worker cannot be read: " + value.OneLine(err.Error())}
	}
	if o.role != "" {
		config.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(config), o.role))
	}
	b := &s3Bucket{header: http.Header{}, encrypt: http.Header{}}
	b.client = client{http: config.HTTPClient, attempts: defaultAttempts}
	if withBundle, ok := config.HTTPClient.(*awshttp.BuildableClient); ok {
		b.http = withBundle.WithTimeout(0) // only credential requests have a total timeout; object requests use a watchdog
	}
	if config.RetryMaxAttempts > 0 {
		b.attempts = config.RetryMaxAttempts
	}
	if o.retries > 0 {
		b.retries = ratelimit.NewTokenRateLimit(o.retries)
	}
	var service string
	if b.address, service, err = o.address(ctx, u.Host, config); err != nil {
		return nil, &Error{Kind: Refused, Text: err.Error()}
	}
	b.sign = signS3(config.Credentials, config.Region, service)
	if o.anonymous {
		b.sign = leaveUnsigned
	}
	if o.payer {
		b.header.Set("X-Amz-Request-Payer", "requester")
	}
	if o.encryption != "" {
		b.encrypt.Set("X-Amz-Server-Side-Encryption", o.encryption)
	}
	if o.key != "" {
		b.encrypt.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", o.key)
	}
	b.checksums = o.requestChecksums == "when_supported" || (o.requestChecksums == "" && config.RequestChecksumCalculation != aws.RequestChecksumCalculationWhenRequired)
	b.validate = o.responseChecksums == "when_supported"
	return b, nil
}

var (
	// hostBucket matches the bucket names that are valid in a host name.
	hostBucket = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*[a-z0-9]$`)
	regionName = regexp.MustCompile(`^[a-z0-9-]+$`)
	// directoryBucket matches the names of S3 Express One Zone buckets, and captures the zone.
	directoryBucket = regexp.MustCompile(`--([a-z0-9-]+)--x-s3$`)
)

var errRegion = errors.New("the region is not a valid name; expected a name such as eu-central-1")

// address returns the address of a bucket, and the service for which its requests are signed.
func (o *s3Options) address(ctx context.Context, name string, config aws.Config) (address, service string, err error) {
	if config.Region == "" {
		return "", "", errors.New("the region is not known: add ?region=… to the URL, or set AWS_REGION in the worker's environment")
	}
	if !regionName.MatchString(config.Region) {
		return "", "", errRegion
	}
	service = "s3"
	server := o.endpoint
	pathStyle := o.pathStyle
	if server == "" {
		server = configuredEndpoint(ctx, config)
	}
	if server == "" {
		if server, service, err = o.amazonHost(ctx, name, config); err != nil {
			return "", "", err
		}
		pathStyle = pathStyle && !o.accelerate
	}
	if !strings.Contains(server, "://") {
		server = "https://" + server
	}
	at, err := url.Parse(strings.TrimSuffix(server, "/"))
	if err != nil || at.Host == "" || (at.Scheme != "https" && at.Scheme != "http") {
		return "", "", errors.New("the endpoint is not an address such as https://HOST:PORT")
	}
	if o.http {
		at.Scheme = "http"
	}
	inHost := hostBucket.MatchString(name) && (at.Scheme == "http" || !strings.Contains(name, ".")) // wildcard certificates do not match names with dots
	if pathStyle || !inHost || net.ParseIP(at.Hostname()) != nil {
		return at.String() + "/" + escapePath(name), service, nil
	}
	at.Host = name + "." + at.Host
	return at.String(), service, nil
}

// amazonHost returns the host of S3 in a region, without the bucket, and the service for which
// requests are signed.
func (o *s3Options) amazonHost(ctx context.Context, name string, config aws.Config) (host, service string, err error) {
	// The domain depends on the region's AWS partition. Use the STS endpoint resolver to find it, since the binary
	// already links that package.
	at, err := sts.NewDefaultEndpointResolverV2().ResolveEndpoint(ctx, sts.EndpointParameters{Region: &config.Region})
	if err != nil {
		return "", "", errRegion
	}
	_, domain, ok := strings.Cut(at.URI.Host, "."+config.Region+".")
	if !ok {
		return "", "", errRegion
	}
	dualStack, fips := endpointSettings(ctx, config)
	host = "s3"
	service = "s3"
	directory := directoryBucket.FindStringSubmatch(name)
	if directory != nil {
		host = "s3express"
		service = "s3express"
	} else if o.accelerate {
		host = "s3-accelerate"
	}
	if o.fips || fips {
		host += "-fips"
	}
	if directory != nil {
		host += "-" + directory[1]
	}
	if o.dualStack || dualStack {
		host += ".dualstack"
	}
	if !o.accelerate {
		host += "." + config.Region
	}
	return host + "." + domain, service, nil
}

// configuredEndpoint returns the S3-specific or global endpoint from the environment or the AWS CLI's configuration
// files, or "" if there is none.
func configuredEndpoint(ctx context.Context, config aws.Config) string {
	_, forAll := os.LookupEnv("AWS_ENDPOINT_URL")
	_, forS3 := os.LookupEnv("AWS_ENDPOINT_URL_S3")
	if forAll && !forS3 {
		return aws.ToString(config.BaseEndpoint)
	}
	for _, source := range config.ConfigSources {
		if s, ok := source.(interface {
			GetIgnoreConfiguredEndpoints(ctx context.Context) (bool, bool, error)
		}); ok {
			if ignore, found, err := s.GetIgnoreConfiguredEndpoints(ctx); err == nil && found && ignore {
				return ""
			}
		}
	}
	for _, source := range config.ConfigSources {
		if s, ok := source.(interface {
			GetServiceBaseEndpoint(ctx context.Context, service string) (string, bool, error)
		}); ok {
			if endpoint, found, err := s.GetServiceBaseEndpoint(ctx, "S3"); err == nil && found {
				return endpoint
			}
		}
	}
	return aws.ToString(config.BaseEndpoint)
}

// endpointSettings reports whether the environment or the AWS CLI's configuration files select dual-stack or FIPS
// endpoints. For each setting, the first source that defines it wins.
func endpointSettings(ctx context.Context, config aws.Config) (dualStack, fips bool) {
	var dualStackKnown, fipsKnown bool
	for _, source := range config.ConfigSources {
		if s, ok := source.(interface {
			GetUseDualStackEndpoint(ctx context.Context) (aws.DualStackEndpointState, bool, error)
		}); ok && !dualStackKnown {
			state, found, err := s.GetUseDualStackEndpoint(ctx)
			dualStackKnown = err == nil && found
			dualStack = dualStackKnown && state == aws.DualStackEndpointStateEnabled
		}
		if s, ok := source.(interface {
			GetUseFIPSEndpoint(ctx context.Context) (aws.FIPSEndpointState, bool, error)
		}); ok && !fipsKnown {
			state, found, err := s.GetUseFIPSEndpoint(ctx)
			fipsKnown = err == nil && found
			fips = fipsKnown && state == aws.FIPSEndpointStateEnabled
		}
	}
	return dualStack, fips
}
